"""Browsing, searching, tailing and decoding records."""

import base64
import gzip
import json
import unittest

import zstandard
from browser import MARKUP, ConsoleTest, expect
from production import events
from sample_readers import AVRO_ORDER, ORDER_AVRO, glue_header, put_bytes

EXACT = '{"id": 9007199254740993,"price":1.10, "id":1e400, "s":"\\u00fc, {"}'


class RecordsTest(ConsoleTest):
    def records_tab(self, stream, query=""):
        user = self.user(roles=[f"consume:{stream}"])
        return self.open(f"/stream/{stream}/records{query}", user)

    @staticmethod
    def search(tab, **values):
        tab.fill(tab.panel("Records"), values)
        tab.button("Search").click()

    @staticmethod
    def opened(tab, key):
        record = tab.page.locator(".record", has=tab.page.get_by_text(key, exact=True))
        record.locator("summary").click()
        return record

    def test_a_record_is_shown_and_saved_exactly_as_it_was_put(self):
        stream = self.new_stream("exact")
        binary = bytes(range(256)) * 2000
        put = {"json": EXACT.encode(), "binary": binary, MARKUP: MARKUP.encode()}
        for key, data in put.items():
            put_bytes(self.root, stream, key, data)
        tab = self.records_tab(stream)

        record = self.opened(tab, "json")
        expect(record.locator(".json-line")).to_have_text(
            [
                "{",
                '"id": 9007199254740993,',
                '"price": 1.10,',
                '"id": 1e400,',
                '"s": "\\u00fc, {"',
                "}",
            ]
        )
        tab.button("Raw", record).click()
        self.assertEqual(record.locator("pre").text_content(), EXACT)
        tab.button("Hex", record).click()
        expect(record.locator("pre")).to_contain_text("00000000 7b 22 69 64 22 3a 20")
        self.assertEqual(tab.download(tab.button("Download", record)), put["json"])

        record = self.opened(tab, "binary")
        expect(record).to_contain_text("not UTF-8")
        self.assertEqual(tab.download(tab.button("Download", record)), binary)
        expect(self.opened(tab, MARKUP).locator("pre")).to_have_text(MARKUP)
        self.assert_no_markup(tab)
        lines = map(json.loads, tab.download(tab.button("Export")).splitlines())
        self.assertEqual(
            {one["PartitionKey"]: base64.b64decode(one["Data"]) for one in lines}, put
        )

    def test_headers_are_put_shown_searched_and_exported(self):
        stream = self.new_stream("traced")
        put_bytes(self.root, stream, "plain", b"1")
        binary = [{"name": "trace", "value": "/wE="}]
        self.root.api(
            "Records/PutRecord",
            stream_name=stream,
            partition_key="binary",
            headers=binary,
        )
        tab = self.open(f"/stream/{stream}/records")
        rejected = tab.try_dialog("Put record", key="typed", headers="a=1\nb")
        expect(rejected.get_by_role("alert")).to_contain_text("line 2")
        tab.page.keyboard.press("Escape")
        typed = f"trace=größe\n\n<img>={MARKUP}\ntrace="
        tab.dialog("Put record", key="typed", headers=typed)

        expect(self.opened(tab, "typed").locator(".headers td")).to_have_text(
            ["trace", "größe", "<img>", MARKUP, "trace", "empty"]
        )
        expect(self.opened(tab, "binary").locator(".headers td")).to_have_text(
            ["trace", "hex ff 01"]
        )
        self.assert_no_markup(tab)
        lines = map(json.loads, tab.download(tab.button("Export")).splitlines())
        exported = {one["PartitionKey"]: one for one in lines}
        self.assertNotIn("Headers", exported["plain"])
        self.assertEqual(
            exported["binary"]["Headers"], [{"Name": "trace", "Value": "/wE="}]
        )

        keys = tab.page.locator(".record .record-key")
        self.search(tab, header_value="größe")
        expect(tab.page.get_by_role("alert")).to_contain_text("Enter the header")
        self.search(tab, header="trace")
        expect(keys).to_have_text(["typed"])
        self.search(tab, header_value="")
        expect(keys).to_have_text(["typed", "binary"])

    def test_compressed_aggregated_and_registered_records_are_decoded(self):
        stream = self.new_stream("encoded")
        proto = 'syntax = "proto3"; message Order { string sku = 1; }'
        plain = b'{"sku": "oar"}'
        put = {
            "gzip": gzip.compress(plain),
            "zstd": zstandard.compress(plain),
            "avro": glue_header(self.root, "a", "AVRO", ORDER_AVRO) + AVRO_ORDER,
            "json": glue_header(self.root, "j", "JSON", "{}") + plain,
            "protobuf": glue_header(self.root, "p", "PROTOBUF", proto)
            + b"\x00\x0a\x03oar",
        }
        for name, data in put.items():
            put_bytes(self.root, stream, f"key-{name}", data)
        put_bytes(self.root, stream, "damaged", gzip.compress(plain)[:-9])
        members = '{"sku": "sail"}\n{"sku": "mast"}\n{"sku": "keel"}'
        self.root.text("put", stream, "--key", "kpl", "--aggregate", stdin=members)

        tab = self.records_tab(stream, "?field=sku&value=oar")
        expect(tab.page.locator(".record")).to_have_count(len(put))
        expect(tab.panel("Records")).to_contain_text("could not read 1 record")
        for name, data in put.items():
            record = self.opened(tab, f"key-{name}")
            expect(record.locator(".badge")).to_have_text(name)
            expect(record.locator("pre")).to_contain_text('"sku": "oar"')
            self.assertEqual(tab.download(tab.button("Download", record)), data)
        self.search(tab, field="", value="", key="damaged")
        expect(self.opened(tab, "damaged")).to_contain_text("Cannot decode the record")
        self.search(tab, key="", text="KEEL")
        expect(self.opened(tab, "kpl")).to_contain_text("aggregated")
        tab.follow("Link")
        expect(tab.page.locator("[name=from]")).to_have_value("sequence")
        expect(tab.page.locator(".record[open] pre")).to_contain_text("keel")

    def test_all_shards_are_browsed_by_page_time_and_key(self):
        stream = self.new_stream("paged")
        self.put(stream, events(120))
        put_bytes(self.root, stream, "customer-7", b"the newest")
        tab = self.records_tab(stream)
        rows = tab.page.locator(".record")
        expect(rows).to_have_count(50)
        expect(rows.first).to_contain_text("the newest")
        newest = rows.first.locator("time").text_content().replace(" ", "T")
        for count in (100, 121):
            tab.button("Load more").first.click()
            expect(rows).to_have_count(count)
        shown = rows.locator(".record-data").all_text_contents()
        self.assertCountEqual(shown, [*events(120), "the newest"])

        # The browser's time field drops trailing zeros.
        self.search(tab, **{"from": "after"}, time=newest.rstrip("0").rstrip("."))
        expect(rows.locator(".record-data")).to_have_text(["the newest"])
        self.search(tab, **{"from": "oldest"}, key="customer-7")
        expect(tab.page.get_by_text("search all shards")).to_be_visible()
        tab.page.reload()
        expect(rows.locator(".record-data")).to_have_text(["the newest"])
        self.search(tab, **{"from": "sequence"}, sequence="12")
        expect(tab.page.get_by_role("alert")).to_contain_text("12")

    def test_a_search_can_be_cancelled_and_stops_at_its_bound(self):
        stream = self.new_stream("haystack")
        self.put(stream, events(25_000))
        tab = self.records_tab(stream, "?text=needle&bound=10000&from=oldest")
        put_bytes(self.root, stream, "k", b"the needle")
        status = tab.panel("Records").get_by_role("status")
        expect(status).to_contain_text("limit was reached. 0 records found, 10,000 rec")
        held = []
        tab.page.route("**/SearchRecords", lambda route: held.append(route))
        with tab.page.expect_request("**/SearchRecords"):
            tab.button("Continue").click()
        expect(tab.page.get_by_role("progressbar")).to_be_visible()
        tab.button("Cancel").click()
        expect(status).to_contain_text("Cancelled. 0 records found, 10,000 records")
        held.pop().abort()
        tab.page.unroute("**/SearchRecords")
        tab.button("Continue").click()
        expect(status).to_contain_text("limit was reached. 0 records found, 20,000 rec")
        tab.button("Continue").click()
        expect(status).to_contain_text("No more records. 1 record found, 25,001 rec")

    def test_a_live_tail_continues_through_a_reshard_a_restart_and_a_pause(self):
        stream = self.new_stream("live")
        self.put(stream, ["before the tail"])
        tab = self.records_tab(stream, "?from=live")
        status = tab.panel("Records").get_by_role("status")
        expect(status).to_contain_text("Live.")
        lines = self.put(stream, events(100))
        self.root.rpc(
            "Streams/UpdateShardCount", stream_name=stream, target_shard_count=65
        )
        self.settled(stream)
        self.cluster.nodes[0].kill()
        expect(tab.panel("Records").get_by_role("alert")).to_contain_text(
            "Cannot reach"
        )
        lines += self.put(stream, events(100, 100))
        self.cluster.nodes[0].start()
        self.cluster.wait_until_healthy()
        expect(status).to_contain_text("200 records found")
        tab.button("Pause").click()
        lines += self.put(stream, events(100, 200))
        tab.button("Continue").click()
        expect(status).to_contain_text("300 records found")
        shown = tab.page.locator(".record .record-data").all_text_contents()
        self.assertCountEqual(shown, lines)


if __name__ == "__main__":
    unittest.main()
