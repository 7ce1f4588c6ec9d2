// A worker of a consumer group with plain gRPC stubs (docs/guides/grpc.md#consume-a-stream).
//   node worker.mjs PROTO_DIRECTORY HOST:PORT,HOST:PORT,HOST:PORT STREAM GROUP
import { createHmac, randomInt, randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import grpc from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";

const [protos, endpoints, streamName, groupName] = process.argv.slice(2);
const definition = loadSync("trireme/v1/consume.proto", { includeDirs: [protos], longs: Number });
const { Consumers } = grpc.loadPackageDefinition(definition).trireme.v1;
const { TRIREME_TLS_CA: ca, AWS_ACCESS_KEY_ID: keyId, AWS_SECRET_ACCESS_KEY: secret } = process.env;
const tls = ca ? grpc.credentials.createSsl(readFileSync(ca)) : grpc.credentials.createInsecure();
const nodes = endpoints.split(",").map((to) => new Consumers(to, tls, { "grpc.max_receive_message_length": -1 }));
const RETRYABLE = ["CANCELLED", "DEADLINE_EXCEEDED", "INTERNAL", "RESOURCE_EXHAUSTED",
  "UNAVAILABLE", "UNIMPLEMENTED", "UNKNOWN"].map((name) => grpc.status[name]);

async function handle(record) {
  console.log("record", record.partitionKey, String(record.data ?? ""));
}

function authorization() {
  const text = `trireme-v1.${keyId}.${Math.floor(Date.now() / 1000)}.43200`, metadata = new grpc.Metadata();
  if (keyId) metadata.set("authorization", `Bearer ${text}.${createHmac("sha256", secret).update(text).digest("hex")}`);
  return metadata;
}

const open = { streamName, groupName, workerId: randomUUID(), instance: randomInt(1, 2 ** 48) };
const shards = new Map(), running = new Set();
let call, isOpen, received, silenceMs = 12_000, number = 0, validUntil = 0, stopping = false;
const now = () => Math.floor(performance.now());
const held = () => [...shards.values()].map((shard) => shard.progress);

function report(fields = {}) {
  const progress = { number: ++number, received, shards: held(), draining: stopping, ...fields };
  if (isOpen) call.write({ clockMs: now(), progress });
}

async function processBatch(shard, batch, ofCall) {
  const isOver = () => stopping || shard.isRevoked || call !== ofCall;
  const advance = (to) => { if (to > shard.progress.position) shard.progress.position = to; };
  if (batch.skippedExpiredRecords) console.error(`${batch.shardId}: records have expired`);
  for (const record of batch.userRecords ?? []) {
    const position = `${record.sequenceNumber}/${String(record.subSequenceNumber ?? 0).padStart(7, "0")}`;
    while (now() >= validUntil && !isOver()) await sleep(50);
    if (isOver()) return;
    if (position > shard.progress.position) await handle(record);
    advance(position);
  }
  if (!isOver()) advance(batch.position);
  if (batch.wantsProgress) report();
}

function enqueue(shard, job) {
  const queued = (shard.queue = shard.queue.then(job).then(() => running.delete(queued)));
  running.add(queued);
}

function onMessage({ opened, assigned, batch, revoked, lost, confirmed, stalled }) {
  const shard = shards.get((batch ?? revoked ?? lost)?.shardId), ofCall = call;
  if (opened) [open.state, silenceMs, isOpen] = [opened.state, opened.settings.leaseDurationMs / 3, true];
  if (assigned) shards.set(assigned.shardId, { queue: Promise.resolve(), progress: { position: "", ...assigned } });
  if (batch) enqueue(shard, () => processBatch(shard, batch, ofCall));
  if ((revoked || lost) && shard) shard.isRevoked = true;
  if (revoked) enqueue(shard, () => { shard.progress.release = true; report(); });
  if (lost) shards.delete(lost.shardId);
  if (stalled) console.error(`${stalled.shardId}: ${stalled.message}`);
  received = batch?.number ?? received;
  validUntil = confirmed?.validUntilMs ?? validUntil;
  if (opened || batch?.wantsProgress) report();
}

for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => (stopping = true));
for (let attempt = 0; ; attempt++) {
  [call, isOpen, received] = [nodes[attempt % nodes.length].consume(authorization()), false, 0];
  call.write({ clockMs: now(), open: { ...open, shards: held() } });
  let heardAt = now();
  const timer = setInterval(() => {
    if (now() - heardAt > Math.max(silenceMs, 1000)) call.cancel();
    else report({ leave: stopping && running.size === 0 });
  }, 200);
  try {
    for await (const message of call) {
      heardAt = now();
      onMessage(message);
    }
    if (stopping) break;
  } catch (error) {
    if (!RETRYABLE.includes(error.code) || (stopping && now() >= validUntil)) throw error;
    console.error(`reconnecting: ${error.details}`);
  } finally {
    isOpen = false;
    clearInterval(timer);
  }
  await sleep(100 + randomInt(100));
}
for (const node of nodes) node.close();
