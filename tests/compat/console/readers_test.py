"""The pages of consumer groups, KCL applications, queues and channels."""

import re
import signal
import unittest

from browser import MARKUP, ConsoleTest, expect
from processes import wait_for
from production import events
from sample_readers import dead_letters, kcl_application, put_bytes, stopped_group

LAGS = re.compile(r"^[1-9][\d.]* (ms|s|min)$")


class ReadersTest(ConsoleTest):
    @staticmethod
    def receives(tab):
        with tab.page.expect_response("**/ReceiveDeadLetterQueueRecords"):
            tab.button("Receive").click()
        return tab.rows("Dead letters").count()

    def test_a_group_and_a_kcl_application_show_their_lag_and_a_group_is_reset(self):
        stream = self.new_stream("orders")
        first, _, third = (
            put_bytes(self.root, stream, "k", data) for data in (b"1", b"2", b"3")
        )
        shard = first["shard_id"]
        stopped_group(self.root, stream, "billing")
        kcl_application(self.root, "archiver", {shard: first["sequence_number"]})
        tab = self.open("/groups")
        expect(tab.row("Groups and consumers", "archiver")).to_contain_text("KCL")
        tab.follow("archiver")
        expect(tab.stat("Highest lag")).to_have_text(LAGS)
        expect(tab.row("Shards", shard)).to_contain_text("host-1")
        expect(tab.row("Shards", shard).get_by_role("img")).to_be_visible()

        tab.follow("Consumer groups")
        tab.follow("billing")
        expect(tab.rows("Shards").first).to_contain_text(shard)
        expect(tab.rows("Shards").first.get_by_role("img")).to_be_visible()
        expect(tab.stat("Records behind")).to_have_text("3")
        expect(tab.stat("Workers")).to_have_text("0")
        expect(tab.stat("Shards without a worker")).to_have_text("64")
        tab.dialog("Reset checkpoints", type="LATEST")
        expect(tab.stat("Highest lag")).not_to_have_text(LAGS)
        tab.page.get_by_label("Filter shards").fill(shard)
        expect(tab.rows("Shards")).to_have_count(1)
        tab.dialog(
            "Reset", type="AT_SEQUENCE_NUMBER", sequence=third["sequence_number"]
        )
        self.assertEqual(self.consume(self.root, stream, "billing", 1), ["3"])
        tab.dialog("Delete group", confirm="billing")
        expect(tab.rows("Groups and consumers")).to_contain_text(["archiver"])
        expect(tab.row("Groups and consumers", "billing")).to_have_count(0)

    def test_a_group_with_400_shards_shows_that_its_worker_has_gone(self):
        self.root.text("stream create", "wide", "--shards", 400, "--wait")
        options = ("--group", "wide", "--ack", "read", "--", "cat")
        with self.root.background("consume", "wide", *options) as worker:
            self.put("wide", ["first"])
            worker.stdout.readline()
            tab = self.open("/groups")
            tab.row("Groups and consumers", "wide").get_by_role("link").first.click()
            expect(tab.stat("Workers")).to_have_text("1")
            expect(tab.stat("Shards without a worker")).to_have_text("0")
            worker.send_signal(signal.SIGINT)
            worker.wait()
        self.put("wide", ["second"])
        expect(tab.stat("Workers")).to_have_text("0")
        expect(tab.stat("Shards without a worker")).to_have_text("400")
        expect(tab.stat("Highest lag")).to_have_text(LAGS)

    def test_dead_letters_are_shown_restored_and_deleted(self):
        stream = self.new_stream("jobs")
        lines = self.put(stream, events(13))
        self.root.text("put", stream, "--header", f"note={MARKUP}", stdin=MARKUP)
        dead_letters(self.root, stream, "work", len(lines) + 1)
        tab = self.open("/queues", self.user(roles=["receive:work"]))
        expect(tab.row("All queues", "work").locator(".badge.bad")).to_have_text("14")
        tab.follow("work")
        for count in (10, 14):
            tab.button("Receive").click()
            expect(tab.rows("Dead letters")).to_have_count(count)
        # A reload releases them, long before their timeout.
        tab.page.reload()
        wait_for("the dead letters to be released", lambda: self.receives(tab) == 14)
        markup = tab.row("Dead letters", "onerror")
        tab.button("View", markup).click()
        expect(tab.page.get_by_role("dialog").locator("pre")).to_have_text(MARKUP)
        expect(tab.page.locator(".headers td")).to_have_text(["note", MARKUP])
        self.assert_no_markup(tab)
        tab.button("Close").click()
        tab.dialog(tab.button("Delete", markup))
        tab.button("Restore").first.click()
        expect(tab.stat("Dead letters")).to_have_text("12")
        tab.dialog("Restore all")
        expect(tab.stat("Dead letters")).to_have_text("0")
        expect(tab.stat("Waiting")).to_have_text("13")
        self.assertCountEqual(
            self.drain_queue(self.root, "work", events(13)), events(13)
        )

    def test_a_channel_shows_its_error_its_lag_and_its_rejected_records(self):
        stream = self.new_stream("logs")
        self.put(stream, [*events(5), MARKUP])
        self.root.text(
            "channel create",
            *("lake", "--stream", stream, "--bucket", "missing"),
            *("--from", "trim-horizon", "--freshness", 1),
        )
        tab = self.open("/channels")
        expect(tab.row("All channels", "lake")).to_contain_text("Problem")
        tab.follow("lake")
        expect(tab.page.get_by_role("alert").first).to_contain_text("missing")
        expect(tab.stat("Delivery lag")).to_have_text(LAGS)
        self.new_bucket("missing")
        expect(tab.stat("Delivered")).to_have_text("5")
        expect(tab.stat("Delivery lag")).to_have_text("0 ms")
        expect(tab.row("Rejected records", MARKUP)).to_contain_text("not JSON")
        self.assert_no_markup(tab)
        tab.dialog("Redeliver")
        expect(tab.panel("Redelivery")).to_contain_text("1 rejected again")


if __name__ == "__main__":
    unittest.main()
