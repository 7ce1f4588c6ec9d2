// The console in a real browser: what is shown, by keyboard too, and that it
// only looks until somebody signs in. With CONSOLE_SHOTS it leaves pictures in
// that folder.
import assert from "node:assert/strict";
import {createHash} from "node:crypto";
import path from "node:path";
import {
  CreateStreamCommand, KinesisClient, PutRecordsCommand, waitUntilStreamExists,
} from "@aws-sdk/client-kinesis";
import {chromium} from "playwright-core";

const kinesis = new KinesisClient({endpoint: process.env.AWS_ENDPOINT_URL});
const console_url = process.env.TRIREME_CONSOLE_URL;
const shots = process.env.CONSOLE_SHOTS;
const MARKUP = "<img src=x onerror=document.title='driven'>";

const field = (number, bytes) =>
    Buffer.concat([Buffer.from([number << 3 | 2, bytes.length]), bytes]);

// As the KPL packs two records.
function aggregate(key, data) {
  const record = (text) => field(3, Buffer.concat([
    Buffer.from([1 << 3, 0]), field(3, Buffer.from(text))]));
  const message = Buffer.concat([
    field(1, Buffer.from(key)), ...data.map(record)]);
  return Buffer.concat([Buffer.from([0xf3, 0x89, 0x9a, 0xc2]), message,
                        createHash("md5").update(message).digest()]);
}

async function fillStream() {
  await kinesis.send(
      new CreateStreamCommand({StreamName: "orders", ShardCount: 1}));
  await waitUntilStreamExists({client: kinesis, maxWaitTime: 20},
                              {StreamName: "orders"});
  const records = [
    {PartitionKey: "customer-7", Data: Buffer.from('{"total":12}')},
    {PartitionKey: MARKUP, Data: Buffer.from(MARKUP)},
    {PartitionKey: "a", Data: aggregate("packed", ["first", "second"])},
  ];
  const {FailedRecordCount} = await kinesis.send(
      new PutRecordsCommand({StreamName: "orders", Records: records}));
  assert.equal(FailedRecordCount, 0);
}

// The API in JSON, as the console calls it.
async function call(method, request) {
  const {AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret} = process.env;
  const answer = await fetch(`${console_url}/api/trireme.v1.${method}`, {
    method: "POST", body: JSON.stringify(request),
    headers: {authorization: `Basic ${btoa(`${id}:${secret}`)}`},
  });
  assert.ok(answer.ok, await answer.text());
}

async function shoot(page, name) {
  if (!shots) return;
  for (const colorScheme of ["light", "dark"]) {
    await page.emulateMedia({colorScheme});
    await page.screenshot({path: path.join(shots, `${name}-${colorScheme}.png`),
                           fullPage: true});
  }
}

// Until what is shown was asked for and shown anew.
async function awaitRefresh(page, method) {
  const answered = () => page.waitForResponse((one) => one.url().endsWith(method));
  await answered();
  await answered();
}

async function lookAtCluster(page) {
  await page.goto(console_url);
  await page.getByRole("heading", {name: /zone-c · node 3 healthy/}).waitFor();
  await page.getByText("3 nodes healthy, 1 stream").waitFor();
  await page.getByRole("cell", {name: "ACTIVE"}).waitFor();
  await shoot(page, "cluster");
  // By keyboard alone.
  await page.getByLabel("Filter streams").focus();
  await page.keyboard.type("ord");
  await page.keyboard.press("Tab");
  // What is shown anew keeps the focus.
  await awaitRefresh(page, "ListStreams");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", {name: "Stream orders"}).waitFor();
}

async function lookAtRecords(page) {
  await page.getByRole("img", {name: /1 open shards over/}).waitFor();
  await page.getByRole("button", {name: "Read"}).click();
  await page.getByText("4 records").waitFor();
  const table = page.getByRole("table", {name: "4 records"});
  await table.getByText('{\n  "total": 12\n}').waitFor();
  assert.equal(await table.getByText(MARKUP, {exact: true}).count(), 2);
  assert.equal(await table.getByRole("cell", {name: "packed"}).count(), 2);
  await shoot(page, "stream");
}

// What the nodes measured while nobody looked.
async function lookAtReaders(page) {
  const group = page.getByRole("row", {name: /billing/});
  await group.getByRole("img", {name: /^Up to .* behind/}).waitFor();
  await page.getByRole("img", {name: /^Up to .* B,/}).waitFor();
  await shoot(page, "readers");
  await group.getByRole("link").click();
  await page.getByRole("heading", {name: "Consumer group billing"}).waitFor();
  await page.getByRole("table", {name: "Workers"}).getByText("w-1").waitFor();
  await page.getByRole("row", {name: /shardId-000000000000 owned w-1/}).waitFor();
  await shoot(page, "group");
  await page.getByRole("link", {name: "orders"}).click();
  await page.getByRole("heading", {name: "Stream orders"}).waitFor();
}

async function putOne(page) {
  const put = page.getByRole("button", {name: "Put"});
  assert.equal(await put.isDisabled(), true);
  await page.getByRole("button", {name: "Sign in"}).click();
  await page.getByLabel("Access key ID").fill(process.env.AWS_ACCESS_KEY_ID);
  await page.getByLabel("Secret").fill(process.env.AWS_SECRET_ACCESS_KEY);
  await page.keyboard.press("Enter");
  await page.getByRole("button", {name: "Sign out"}).waitFor();
  await page.getByLabel("Partition key").fill("k");
  await page.getByLabel("Data", {exact: true}).fill("ünïcode");
  await put.click();
  await page.getByText(
      /Written to shardId-000000000000 with sequence number \d+/).waitFor();
  await page.getByRole("button", {name: "Read"}).click();
  await page.getByText("ünïcode", {exact: true}).waitFor();
}

await fillStream();
await call("ConsumerGroups/JoinConsumerGroup", {
  stream_name: "orders", group_name: "billing", worker_id: "w-1",
  settings: {lease_duration_ms: 300_000}});
const browser = await chromium.launch(
    {executablePath: "/usr/bin/chromium", args: ["--no-sandbox"]});
try {
  const page = await browser.newPage();
  page.setDefaultTimeout(20_000);
  const faults = [];
  page.on("pageerror", (error) => faults.push(error));
  await lookAtCluster(page);
  await lookAtRecords(page);
  await putOne(page);
  await lookAtReaders(page);
  assert.deepEqual(faults, []);
  assert.equal(await page.title(), "orders · Trireme");
} finally {
  await browser.close();
}
