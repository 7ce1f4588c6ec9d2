"""The pages of schemas, users and the cluster."""

import json
import unittest

from browser import MARKUP, ConsoleTest, expect
from clients import CallError, Client, Key
from deployment import allow, policy_of
from production import arn
from sample_readers import ORDER_AVRO


class AdministrationTest(ConsoleTest):
    def test_a_schema_gets_a_version_and_shows_the_difference(self):
        tab = self.open("/schemas")
        tab.dialog("Create schema", schema_name="order", schema_definition=ORDER_AVRO)
        expect(tab.panel("Definition")).to_contain_text('"name": "Order"')
        schema = json.loads(ORDER_AVRO)
        schema["fields"].append({"name": "note", "type": "string"})
        broken = tab.try_dialog(
            "Register version", schema_definition=json.dumps(schema)
        )
        expect(broken.get_by_role("alert")).to_contain_text("note")
        tab.button("Cancel").click()
        schema["fields"][-1]["default"] = MARKUP
        tab.dialog("Register version", schema_definition=json.dumps(schema))
        changes = tab.panel("Changes from version 1 to 2")
        expect(changes).to_contain_text("5 lines added, 0 removed")
        expect(changes.locator("ins", has_text=MARKUP)).to_be_visible()
        self.assert_no_markup(tab)
        tab.fill(tab.page, {"version": 1, "base": 2})
        tab.button("Show").click()
        expect(tab.panel("Changes from version 2 to 1").locator("del")).to_have_count(5)

    def test_a_user_gets_a_policy_and_a_key_that_work(self):
        self.root.text("stream create", "orders", "--shards", 1, "--wait")
        tab = self.open("/users")
        tab.dialog("Create user", name="analyst")
        simulator = tab.panel("Policy simulator")

        def simulate(decision):
            tab.fill(simulator, {"action": "kinesis:PutRecord", "resource": "orders"})
            tab.button("Simulate").click()
            expect(simulator.get_by_role("status")).to_contain_text(decision)

        simulate("Denied: no statement allows it")
        tab.dialog(
            "Edit policy", policy=policy_of(allow("PutRecord", on=arn("orders")))
        )
        simulate("Allowed")
        tab.dialog("Create key")
        secret = tab.page.get_by_role("dialog", name="New access key").locator("code")
        expect(secret).to_have_count(2)
        analyst = Client(self.cluster, Key(*secret.all_text_contents()))
        analyst = analyst.through(self.cluster.nodes[0])
        tab.button("Done").click()

        def put():
            analyst.api("Records/PutRecord", stream_name="orders", partition_key="k")

        put()
        tab.dialog("Disable")
        expect(tab.rows("Credentials")).to_contain_text(["Disabled"])
        self.assertRaises(CallError, put)
        tab.dialog("Delete")
        expect(tab.panel("Credentials")).to_contain_text("no access keys")
        tab.follow("Users")
        again = tab.try_dialog("Create user", name="analyst")
        expect(again.get_by_role("alert")).to_contain_text("already exists")
        tab.button("Cancel").click()
        tab.follow("analyst")
        tab.dialog("Delete user", confirm="analyst")
        expect(tab.row("Users and roles", "root")).to_be_visible()
        expect(tab.row("Users and roles", "analyst")).to_have_count(0)

    def test_the_problems_are_the_servers_text(self):
        tab = self.open("/cluster")
        status = self.root.api("Cluster/GetClusterStatus")
        status["problems"]["items"] = [{"warning": True, "message": "a <b>new</b> one"}]
        tab.page.route("**/GetClusterStatus", lambda route: route.fulfill(json=status))
        expect(tab.panel("Problems")).to_have_text("A <b>new</b> one.")

    def test_the_cluster_shows_its_parts_and_a_lost_node_on_every_page(self):
        self.root.api("Cluster/RecordBackup", run_name="nightly-7")
        tab = self.open("/cluster", self.user(roles=["view"]))
        expect(tab.panel("Problems")).to_have_text("The cluster has no problems.")
        expect(tab.panel("Zones").locator("h3")).to_have_text(
            ["zone-a", "zone-b", "zone-c"]
        )
        expect(tab.panel("Node 2")).to_contain_text("Used, free")
        expect(tab.rows("Cells")).to_contain_text(["B/s"])
        expect(tab.panel("Backups")).to_contain_text("nightly-7")
        tab.follow("Certificates")
        expect(tab.row("Certificates", "peer_tls.ca")).to_have_count(3)
        tab.follow("Replication")
        expect(tab.rows("Replication groups")).to_have_count(9)

        tab.follow("Streams")
        self.cluster.nodes[2].kill()
        banner = tab.page.locator("#problems")
        expect(banner).to_contain_text("Node 3 in zone-c is UNREACHABLE")
        banner.get_by_role("link").click()
        expect(tab.stat("Healthy nodes")).to_have_text("2 of 3")
        self.cluster.nodes[1].kill()
        expect(tab.panel("Problems").get_by_role("alert").first).to_contain_text(
            "has no leader; electing one needs a quorum"
        )
        for node in self.cluster.nodes[1:]:
            node.start()
        expect(tab.panel("Problems")).to_have_text("The cluster has no problems.")
        self.cluster.wait_until_healthy()


if __name__ == "__main__":
    unittest.main()
