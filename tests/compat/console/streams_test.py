"""Sign-in, navigation, and the pages of streams."""

import re
import unittest
from datetime import datetime, timedelta, timezone

from browser import MARKUP, ConsoleTest, Tab, expect
from clients import Key
from deployment import allow
from processes import wait_for
from production import arn, shard_id
from sample_readers import put_bytes, stopped_group


class StreamsTest(ConsoleTest):
    def test_a_stream_is_created_changed_and_deleted(self):
        tab = self.open("/streams")
        rejected = tab.try_dialog("Create stream", name="no spaces")
        expect(rejected.get_by_role("alert")).to_contain_text("no spaces")
        with tab.page.expect_response("**/ListAccessibleResources"):
            pass  # The page refreshes behind the dialog.
        expect(rejected.get_by_role("alert")).to_be_visible()
        tab.page.keyboard.press("Escape")
        tab.dialog("Create stream", name="made", shards=2)
        expect(tab.stat("Status")).to_have_text("Active")
        tab.follow("Records")
        expect(tab.panel("Records")).to_contain_text("No more records")
        tab.dialog("Put record", key="k", data='{"price": 1.10, "größe": 1}')
        self.assertEqual(self.stored("made"), ['{"price": 1.10, "größe": 1}'])
        expect(tab.page.locator(".record")).to_contain_text("1.10")

        tab.follow("Shards")
        for opener, row, values, shards in (
            ("Split", shard_id(0), {}, 3),
            ("Merge", shard_id(1), {}, 2),
            ("Reshard", None, {"count": 4}, 4),
        ):
            tab.dialog(tab.button(opener, row and tab.row("Shards", row)), **values)
            self.assertEqual(self.settled("made")["open_shard_count"], shards)
            expect(tab.page.locator(".shard.open")).to_have_count(shards)
        expect(tab.page.locator(".shard title").nth(4)).to_contain_text(
            f"merged from {shard_id(1)} and {shard_id(3)}"
        )

        tab.follow("Settings")
        for hours in (72, 48):
            tab.dialog("Change the retention", hours=hours)
            self.assertEqual(self.settled("made")["retention_period_hours"], hours)
            expect(tab.panel("Settings")).to_contain_text(f"{hours // 24} days")
        tab.dialog("Add tag", key="team", value="billing")
        expect(tab.row("Tags", "team")).to_contain_text("billing")
        tab.dialog("Remove")
        expect(tab.panel("Tags")).to_contain_text("no tags")
        unconfirmed = tab.try_dialog("Delete stream", confirm="mad")
        expect(unconfirmed.get_by_role("alert")).to_contain_text("Nothing was changed")
        tab.button("Cancel").click()
        self.assertEqual(self.summary("made")["stream_status"], "ACTIVE")
        tab.dialog("Delete stream", confirm="made")
        expect(tab.panel("All streams")).not_to_contain_text(re.compile("Loading|made"))

    def test_a_stream_gets_a_short_retention_and_a_size_limit_and_is_trimmed(self):
        self.root.text("stream create", "short", "--shards", 1, "--wait")
        tab = self.open("/stream/short/settings", timezone_id="Asia/Tokyo")
        expect(tab.fact("Size limit")).to_contain_text("None")
        tab.dialog("Change the retention", hours=0, minutes=20, seconds=30)
        expect(tab.fact("Retention")).to_contain_text("20 min 30 s")
        self.settled("short")
        tab.dialog("Change the size limit", mib=1.5, when_full="REJECT_PUTS")
        expect(tab.fact("Size limit")).to_contain_text("1.5 MiB, then reject puts")
        retention = self.settled("short")["retention"]
        self.assertEqual(retention["period_seconds"], 1230)
        self.assertEqual(int(retention["size_limit_bytes"]), 3 << 19)
        self.assertEqual(retention["when_full"], "REJECT_PUTS")

        tokyo = timezone(timedelta(hours=9))
        self.put("short", ["old"])
        cut = datetime.now(tokyo).replace(microsecond=0) + timedelta(seconds=1)
        wait_for("the time of the trim", lambda: datetime.now(tokyo) > cut)
        self.put("short", ["new"])
        expect(tab.fact("Size")).to_have_text(re.compile(r"^[1-9].*B$"))
        expect(tab.fact("On disk")).to_have_text(re.compile(r"^\d.*B$"))
        # The browser accepts only the shortest form of a time.
        time = cut.strftime("%Y-%m-%dT%H:%M:%S").removesuffix(":00")
        for values, error in (
            ({"time": time, "confirm": "shor"}, "Nothing was changed"),
            ({"confirm": "short"}, "Enter a date and a time"),
            ({"before": "now", "time": time, "confirm": "short"}, "or clear it"),
        ):
            rejected = tab.try_dialog("Trim", **values)
            expect(rejected).to_contain_text("Local time (Asia/Tokyo)")
            expect(rejected.get_by_role("alert")).to_contain_text(error)
            tab.button("Cancel").click()
        self.assertEqual(self.stored("short"), ["old", "new"])
        tab.dialog("Trim", time=time, confirm="short")
        self.assertEqual(self.stored("short"), ["new"])
        tab.dialog("Trim", before="now", confirm="short")
        self.assertEqual(self.stored("short"), [])
        tab.follow("Streams")
        cells = tab.row("All streams", "short").locator("td")
        expect(cells.nth(-2)).to_have_text("20 min 30 s")
        expect(cells.last).to_have_text(re.compile(r"^\d.*B$"))

    def test_the_permissions_of_kinesis_allow_whole_hours_and_show_no_sizes(self):
        self.root.text("stream create", "plain", "--shards", 1, "--wait")
        actions = ("DescribeStreamSummary", "IncreaseStreamRetentionPeriod")
        user = self.user(allow(*actions, on=arn("plain")))
        tab = self.open("/stream/plain/settings", user)
        tab.dialog("Change the retention", hours=25)
        expect(tab.fact("Retention")).to_contain_text("25 h")
        denied = tab.try_dialog("Change the retention", hours=1)
        expect(denied.get_by_role("alert")).to_contain_text("UpdateStreamRetention")
        tab.button("Cancel").click()
        for name in ("Size", "On disk"):
            expect(tab.fact(name)).to_have_text("–")
        with tab.page.expect_response("**/ListStreams"):
            tab.follow("Streams")
        expect(tab.row("All streams", "plain").locator("td").last).to_have_text("–")
        expect(tab.page.locator("main .callout")).to_have_count(0)

    def test_a_team_signs_in_at_a_link_and_sees_only_its_own_stream(self):
        for name in ("orders", "secret"):
            self.new_stream(name)
            stopped_group(self.root, name, f"{name}-group")
        for key in [MARKUP] * 3 + ["cold"]:
            put_bytes(self.root, "orders", key, b"data")
        tab = Tab(self.browser, self.cluster.nodes[1])
        self.addCleanup(tab.context.close)
        tab.go("/stream/orders")
        team = self.user(roles=["consume:orders"])
        tab.fill(tab.page, {"id": team.key.id, "secret": "wrong"})
        tab.button("Sign in").click()
        expect(tab.page.get_by_role("alert")).to_be_visible()
        tab.sign_in(Key(f" {team.key.id} ", team.key.secret))

        expect(tab.stat("Open shards")).to_have_text("64")
        expect(tab.rows("Hot keys").first).to_contain_text(MARKUP)
        # The stopped group counts, although it makes no reads.
        expect(
            tab.page.locator("figure", has_text="lag").locator("strong")
        ).to_have_text(re.compile(r"^[1-9][\d.]* m?s"))
        expect(tab.page.locator("main .callout")).to_have_count(0)
        self.assert_no_markup(tab)
        tab.follow("Settings")
        expect(tab.panel("Tags")).to_contain_text("needs kinesis:ListTagsForStream")
        expect(tab.panel("Settings")).to_contain_text(arn("orders"))
        denied = tab.try_dialog("Delete stream", confirm="orders")
        expect(denied.get_by_role("alert")).to_contain_text("kinesis:DeleteStream")
        tab.button("Cancel").click()
        for section, title in (
            ("Streams", "All streams"),
            ("Consumer groups", "Groups and consumers"),
        ):
            tab.follow(section)
            expect(tab.rows(title)).to_contain_text(["orders"])
            expect(tab.rows(title)).to_have_count(1)
        tab.button("Sign out").click()
        expect(tab.page.locator("main")).not_to_contain_text("orders")
        self.assertEqual(tab.faults, [])

    def test_each_panel_stands_alone(self):
        stream = self.new_stream("partial")
        put_bytes(self.root, stream, "only-key", b"data")
        user = self.user(allow("GetRecords", on=arn(stream)))
        tab = self.open(f"/stream/{stream}", user)
        expect(tab.panel("Throughput and lag")).to_contain_text("not allowed")
        expect(tab.rows("Hot keys")).to_contain_text(["only-key"])

    def test_a_thousand_shards_are_paged_sorted_and_filtered_by_a_link(self):
        self.root.text("stream create", "wide", "--shards", 1001, "--wait")
        hot = put_bytes(self.root, "wide", "hot-key", b"data")["shard_id"]
        tab = self.open("/stream/wide/shards")
        expect(tab.panel("Shards")).to_contain_text("1–25 of 1,001")
        self.assertLess(tab.page.evaluate("document.body.scrollHeight"), 2000)
        tab.button("Shard").dblclick()
        tab.button("Next").click()
        tab.page.reload()
        expect(tab.rows("Shards").first).to_contain_text(shard_id(975))
        tab.page.get_by_label("Filter shards").fill(hot)
        expect(tab.rows("Shards")).to_contain_text(["hot-key100 %"])

    def test_it_works_by_keyboard_in_the_dark_and_on_a_phone(self):
        stream = self.new_stream("mobile")
        put_bytes(self.root, stream, "k", b'{"text": "%s"}' % (b"long" * 200))
        phone = {"width": 375, "height": 700}
        tab = self.open(f"/stream/{stream}", viewport=phone, color_scheme="dark")
        page = tab.page
        expect(page.locator("html")).to_have_attribute("data-theme", "dark")

        def press_on(text):
            for _ in range(40):
                page.keyboard.press("Tab")
                if re.search(text, page.evaluate("document.activeElement.innerText")):
                    return page.keyboard.press("Enter")
            self.fail(f"the keyboard does not reach {text}")

        def assert_fits():
            expect(page.get_by_text("Loading…").locator("visible=true")).to_have_count(
                0
            )
            width = page.evaluate("document.documentElement.scrollWidth")
            self.assertLessEqual(width, phone["width"], page.url)

        press_on("^Theme$")
        expect(page.locator("html")).to_have_attribute("data-theme", "light")
        press_on("^Records$")
        expect(page.locator(".record")).to_be_visible()
        press_on("longlong")
        expect(page.locator(".record pre")).to_be_visible()
        assert_fits()
        for tab_name in ("", "/shards", "/consumers", "/settings"):
            tab.go(f"/stream/{stream}{tab_name}")
            assert_fits()
        for path in ("/streams", "/users", "/user/root", "/schemas", "/cluster"):
            tab.go(path)
            assert_fits()


if __name__ == "__main__":
    unittest.main()
