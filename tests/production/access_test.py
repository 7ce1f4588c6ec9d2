"""Users, access keys, contexts and certificates."""

import contextlib
import json
import signal
import unittest

from clients import CallError, Client, Key
from deployment import allow
from processes import wait_for
from production import ProductionTest, covers
from raw_http import Http1, Http2

MANAGE_USERS = allow("trireme:*User*", "trireme:*AccessKey")
LIST_STREAMS = json.dumps(
    {"Version": "2012-10-17", "Statement": [allow("ListStreams")]}
)


class AccessTest(ProductionTest):
    """Changes and their checks go through one node, which has applied them."""

    def setUp(self):
        super().setUp()
        self.node = self.cluster.nodes[1]

    def holder(self, key):
        return Client(self.cluster, key).through(self.node)

    def assert_rejected(self, client):
        with self.assertRaisesRegex(CallError, "^UNAUTHENTICATED"):
            client.rpc("Streams/ListStreams")

    def assert_accepted(self, client):
        self.assertEqual(client.rpc("Streams/ListStreams")["stream_names"], [])

    @covers(
        *(f"key {one}" for one in ("create", "list", "rotate", "disable", "enable"))
    )
    @covers("key delete", "key policy", "key delete-user")
    def test_key_commands(self):
        admin = self.user(MANAGE_USERS).through(self.node)

        def new_key(*command):
            made = admin.cli(*command)["AccessKey"]
            return self.holder(Key(made["AccessKeyId"], made["SecretAccessKey"]))

        old = new_key("key create", "ann", "--role", "produce:orders")
        with self.assertRaisesRegex(CallError, "^PERMISSION_DENIED"):
            old.rpc("Streams/ListStreams")
        admin.text("key policy", "ann", "--policy", LIST_STREAMS)
        self.assertEqual(admin.cli("key policy", "ann")["Policy"], LIST_STREAMS)
        new = new_key("key rotate", "ann")
        admin.text("key disable", old.key.id)
        self.assert_rejected(old)
        self.assert_accepted(new)
        admin.text("key enable", old.key.id)
        self.assert_accepted(old)
        admin.text("key delete", old.key.id)
        self.assert_rejected(old)
        users = {one["UserName"]: one for one in admin.cli("key list")["Users"]}
        self.assertEqual(
            [one["AccessKeyId"] for one in users["ann"]["AccessKeys"]], [new.key.id]
        )
        admin.text("key delete-user", "ann")
        self.assert_rejected(new)

    @covers(*(f"Access/{one}AccessKey" for one in ("Create", "Update", "Delete")))
    @covers(
        "Access/PutUser",
        "Access/ListUsers",
        "Access/DeleteUser",
        "Access/GetCallerIdentity",
    )
    def test_key_rpcs(self):
        admin = self.user(MANAGE_USERS).through(self.node)
        self.assertEqual(admin.rpc("Access/GetCallerIdentity")["user_name"], admin.name)
        self.assertTrue(
            admin.rpc("Access/PutUser", user_name="bob", policy=LIST_STREAMS)["created"]
        )
        made = admin.rpc("Access/CreateAccessKey", user_name="bob")
        bob = self.holder(Key(made["access_key_id"], made["secret_access_key"]))
        self.assert_accepted(bob)
        admin.rpc("Access/UpdateAccessKey", access_key_id=bob.key.id, disabled=True)
        self.assert_rejected(bob)

        def users():
            return {
                one["user_name"]: one for one in admin.rpc("Access/ListUsers")["users"]
            }

        admin.rpc("Access/DeleteAccessKey", access_key_id=bob.key.id)
        self.assertEqual(users()["bob"]["access_keys"], [])
        admin.rpc("Access/DeleteUser", user_name="bob")
        self.assertNotIn("bob", users())

    def test_every_port_audits_a_disabled_or_deleted_key(self):
        user = self.user(allow("*:*")).through(self.node)
        root = self.root.through(self.node)

        def rejections():
            before = len(self.audit_entries(self.node))
            for call, name in (
                (user.rpc, "Streams/ListStreams"),
                (user.api, "Streams/DescribeLimits"),
                (user.aws, "kinesis:ListStreams"),
                (user.aws, "glue:ListRegistries"),
                (user.form, "sts:GetCallerIdentity"),
            ):
                self.assertRaises(CallError, call, name)
            user.https(self.node.kinesis_address, "POST", "/streams/a/records", "{}")
            user.https(self.node.operations_address, "GET", "/metrics")
            return self.audit_entries(self.node)[before:]

        root.text("key disable", user.key.id)
        lines = rejections()
        self.assertEqual(
            [one["action"] for one in lines],
            [
                *("kinesis:ListStreams", "kinesis:DescribeLimits"),
                *("kinesis:ListStreams", "glue:ListRegistries"),
                *("sts:GetCallerIdentity", "kinesis:PutRecords", "trireme:GetMetrics"),
            ],
        )
        for one in lines:
            self.assertIn(f"{user.key.id} is disabled", one["message"])
        user = self.user(allow("*:*")).through(self.node)
        root.text("key delete", user.key.id)
        self.assertEqual(
            [one["accessKeyId"] for one in rejections()], [user.key.id] * len(lines)
        )

    @covers("key token", "key generate", "whoami")
    def test_a_token_and_a_generated_key_identify_their_users(self):
        user = self.user(allow("ListStreams"))
        self.assertEqual(user.cli("whoami")["AccessKeyId"], user.key.id)
        bearer = self.holder(None)
        bearer.token = user.cli("key token", "--duration", "5m")["Token"]
        self.assertEqual(bearer.rpc("Access/GetCallerIdentity")["user_name"], user.name)

        line = user.local("key generate")
        with self.cluster.access_keys.open("a") as file:
            file.write(line)
        self.node.signal(signal.SIGHUP)
        root = self.holder(Key(*line.split()))
        wait_for("the reload", lambda: "user/root" in root.attempt("whoami").stdout)

    @covers(*(f"context {one}" for one in ("save", "use", "list", "delete")), "login")
    def test_a_context_keeps_the_endpoint_and_the_key(self):
        user = self.user(allow("ListStreams"))
        key, user.key = user.key, None
        for name, node in (("prod", self.node), ("other", self.cluster.nodes[0])):
            user.local(
                "context save",
                *(name, "--endpoint", f"https://{node.address}"),
                *("--tls-ca", self.cluster.authority),
            )
        user.local("context use", "prod")
        user.local("login", stdin=f"{key.id}\n{key.secret}\n")
        self.assertIn(f"user/{user.name}", user.local("whoami"))
        user.local("context delete", "prod")
        user.local("context delete", "other")
        self.assertEqual(user.cli("context list")["Contexts"], [])

    @covers("Health/Check", "Health/Watch")
    def test_health_checks_need_no_key(self):
        probe = self.user(allow("ListStreams"))
        probe.key = None
        self.assertEqual(probe.rpc("Health/Check"), {"status": "SERVING"})
        with probe.stream("Health/Watch") as watch:
            watch.end_requests()
            self.assertEqual(next(watch), {"status": "SERVING"})

    def test_a_starting_node_asks_to_retry_a_key_that_it_has_missed(self):
        first, late, third = self.cluster.nodes
        late.kill()
        user = self.user(roles=["view"])
        # Without its peers the node cannot catch up.
        for node in (first, third):
            node.signal(signal.SIGSTOP)
        late.start()
        signed = {
            "X-Amz-Target": "Kinesis_20131202.ListStreams",
            "Content-Type": "application/x-amz-json-1.1",
            "X-Amz-Date": "20260101T000000Z",
            "Authorization": f"AWS4-HMAC-SHA256 Credential={user.key.id}/20260101/"
            "us-east-1/kinesis/aws4_request, SignedHeaders=host;x-amz-date, "
            "Signature=00",
        }
        requests = [
            (late.kinesis_address, "POST", "/", "{}", signed),
            (late.kinesis_address, "POST", "/streams/orders/records", "{}"),
            (late.operations_address, "GET", "/metrics"),
        ]

        def is_waiting_for_keys():
            try:
                responses = [user.https(*request) for request in requests]
            except ConnectionRefusedError:
                return False
            self.assertEqual([status for status, _ in responses], [503] * 3, responses)
            return all("current access keys" in body for _, body in responses)

        try:
            wait_for("the node to serve", is_waiting_for_keys)
        finally:
            for node in (first, third):
                node.signal(signal.SIGCONT)
        self.cluster.wait_until_healthy()
        wait_for("the key to arrive", lambda: user.https(*requests[2])[0] == 200)


class CommandAliasTest(ProductionTest):
    """The aliases that the reference shows keep working."""

    def test_both_names_create_a_certificate_authority(self):
        for name in ("ca", "authority"):
            directory = self.cluster.directory / f"made-by-{name}"
            self.root.local(f"cert {name}", "--dir", directory)
            self.assertIn("BEGIN CERTIFICATE", (directory / "ca.crt").read_text())

    def test_both_names_select_a_context(self):
        for name in ("use", "select"):
            self.root.text("context save", f"for-{name}")
        for name in ("use", "select"):
            self.root.local(f"context {name}", f"for-{name}")
            contexts = self.root.cli("context list")["Contexts"]
            selected = [one["Name"] for one in contexts if one["Selected"]]
            self.assertEqual(selected, [f"for-{name}"])

    def test_both_names_set_the_lifetime_of_a_token(self):
        for option in ("--duration", "--for"):
            token = self.root.cli("key token", option, "5m")["Token"]
            self.assertEqual(token.split(".")[3], "300")


class AuthenticationModeTest(ProductionTest):
    @covers("auth disable", "auth enable", "auth status", "Access/UpdateAccessMode")
    @covers("cert ca", "cert node", "cert client")
    def test_authentication_is_switched_and_certificates_identify_users(self):
        cluster = self.cluster
        node = cluster.nodes[1]
        self.user(roles=["admin"])
        user = self.user(
            allow("trireme:UpdateAccessMode", "trireme:ListUsers")
        ).through(node)
        # The file of keys keeps authentication on, whatever the cluster says.
        cluster.settings["access_keys"] = None
        node.stop()
        node.start()
        cluster.root = self.users[0]
        cluster.wait_until_healthy()
        anonymous = Client(cluster, None).through(node)

        def admits_anonymous():
            return anonymous.attempt("stream list").returncode == 0

        def status_for_people():
            address = ("--endpoint", f"https://{node.address}")
            return user.local("auth status", *address, "--tls-ca", cluster.authority)

        self.assertFalse(admits_anonymous())
        user.text("auth disable")
        self.assertEqual(user.cli("auth status")["AccessMode"], "OPEN")
        self.assertTrue(admits_anonymous())
        self.assertRegex(status_for_people(), r"^authentication is disabled, \d")
        user.text("auth enable")
        self.assertRegex(status_for_people(), r"^authentication is enabled, \d")
        self.assertFalse(admits_anonymous())
        # The aliases do the same.
        user.text("access open")
        self.assertEqual(user.cli("access status")["AccessMode"], "OPEN")
        self.assertTrue(admits_anonymous())
        user.text("access close")
        self.assertFalse(admits_anonymous())
        user.rpc("Access/UpdateAccessMode", mode="OPEN")
        self.assertTrue(admits_anonymous())
        user.rpc("Access/UpdateAccessMode", mode="CLOSED")

        flags = self.require_client_certificates(node, user)

        def identity():
            try:
                return anonymous.local("whoami", *flags)
            except CallError as error:
                self.assertIn("exit code 4", str(error))
                return None

        self.assertIn(f"user/{user.name}", wait_for("the node to serve", identity))


class OpenClusterTest(ProductionTest):
    """A cluster that was created on loopback, without authentication."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()
        cls.cluster.settings |= {"access_keys": None, "allowed_hosts": ["listed.test"]}
        cls.cluster.root = Client(cls.cluster, None)
        cls.cluster.start()

    def assert_needs_a_key(self, client):
        advice = "set `access_keys` in its configuration"
        with self.assertRaisesRegex(CallError, advice):
            client.cli("stream list")
        with self.assertRaisesRegex(CallError, advice):
            client.aws("kinesis:ListStreams")
        with self.assertRaisesRegex(CallError, advice):
            client.api("Streams/ListStreams")
        node = client.node
        put = client.https(node.kinesis_address, "POST", "/streams/s/records", "x")
        self.assertIn(put[0], (401, 403), put)
        self.assertEqual(
            client.https(node.operations_address, "GET", "/metrics")[0], 401
        )

    def test_an_exposed_node_serves_only_keys_whatever_the_setting_is(self):
        cluster = self.cluster
        local, exposed = cluster.nodes[:2]
        anonymous = Client(cluster, None)
        admin = cluster.root = self.user(roles=["admin"])
        exposed.stop()
        cluster.settings["listen"] = exposed.address.replace("127.0.0.1", "0.0.0.0")
        exposed.start()
        cluster.wait_until_healthy()
        self.assert_needs_a_key(anonymous.through(exposed))
        self.assert_needs_a_key(
            Client(cluster, Key("ANY", "anything")).through(exposed)
        )
        self.assertIn("run `trireme auth enable`", exposed.log.read_text())
        admin.through(exposed).aws("kinesis:ListStreams")
        anonymous.through(local).cli("stream list")

        admin.through(exposed).text("auth enable")
        with self.assertRaisesRegex(CallError, "cannot disable authentication"):
            admin.through(exposed).text("auth disable")
        admin.through(local).text("auth disable")
        self.assertEqual(
            admin.through(exposed).cli("auth status")["AccessMode"], "CLOSED"
        )
        self.assert_needs_a_key(anonymous.through(exposed))

    def statuses(self, **headers):
        """Those of gRPC, the AWS endpoint, a plain HTTP put and the JSON API."""
        node = self.cluster.nodes[0]
        aws = {
            "content-type": "application/x-amz-json-1.1",
            "x-amz-target": "Kinesis_20131202.ListStreams",
            "host": headers["host"],
        }
        aws = Key("ANY", "anything").sign("kinesis", aws, "{}")
        grpc = {"content-type": "application/grpc", "te": "trailers"}
        method = "/trireme.v1.Streams/ListStreams"
        statuses = []
        for protocol, address, path, more, body in (
            (Http2, node.address, method, grpc, bytes(5)),
            (Http1, node.kinesis_address, "/", aws, b"{}"),
            (Http1, node.kinesis_address, "/streams/s/records", {}, b"x"),
            (Http1, node.operations_address, f"/api{method}", {}, b"{}"),
        ):
            with contextlib.closing(protocol(address, self.cluster.authority)) as port:
                request = {":method": "POST", ":path": path, **more, **headers}
                statuses.append(port.send(request, body).status)
        return statuses

    def test_without_authentication_only_allowed_names_are_served(self):
        served, rejected = [0, 200, 200, 200], [7, 403, 403, 403]
        self.root.cli("stream create", "s", "--wait")
        for host in ("localhost:1", "192.0.2.1", "zone-a", "listed.test"):
            self.assertEqual(self.statuses(host=host, origin=f"https://{host}"), served)
        self.assertEqual(self.statuses(host="other.test"), rejected)
        for host, origin in (
            ("other.test", "https://other.test"),
            ("localhost", "https://192.0.2.1"),
            ("localhost", "null"),
        ):
            self.assertEqual(self.statuses(host=host, origin=origin), rejected)


if __name__ == "__main__":
    unittest.main()
