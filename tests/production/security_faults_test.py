"""Keys, certificates and encryption, while nodes restart and their files change."""

import shutil
import signal
import unittest

from clients import Client, Key, tls_context
from deployment import new_master_key
from load_case import LoadTestCase
from processes import wait_for


class SecurityTest(LoadTestCase):
    def error_of(self, client, *words, **options):
        done = client.attempt(*words, **options)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        return done.stderr

    def test_every_node_follows_a_key_and_logs_no_secret(self):
        self.new_load()
        user = self.user(roles=["produce:load*"])
        stranger = Client(self.cluster, Key("stranger", "any-secret"))
        put = "put", self.stream, "--key", "k", "--data", "x"
        denial = (
            f"user/{user.name} is not authorized to perform: kinesis:GetShardIterator"
        )
        for node in self.nodes:
            user.through(node).text(*put)
            self.assertIn(denial, self.error_of(user.through(node), "get", self.stream))
            self.assertIn(
                "UnrecognizedClient", self.error_of(stranger.through(node), *put)
            )
        self.root.text("key disable", user.key.id)
        for node in self.nodes:
            self.assertIn("is disabled", self.error_of(user.through(node), *put))
        self.root.text("key enable", user.key.id)
        self.root.text("key rotate", user.name, "--disable-others")
        self.assertIn("is disabled", self.error_of(user, *put))
        self.root.text("key delete-user", user.name)
        self.assertNotIn(f'"{user.name}"', self.root.text("key list"))

        self.cluster.stop()
        logs = "".join(
            path.read_text() for path in self.cluster.directory.glob("*.log")
        )
        self.cluster.start()
        self.assertIn('"action":"trireme:CreateAccessKey"', logs)
        self.assertIn('"error":"AccessDeniedException"', logs)
        for secret in self.root.key.secret, user.key.secret, "trireme-v1.":
            self.assertNotIn(secret, logs)

    def test_a_node_without_its_disk_and_its_key_file_admits_no_stranger(self):
        node = self.nodes[1]
        admin = self.user(roles=["admin"]).through(node)
        stranger = Client(self.cluster, None).through(node)
        intrusion = "key create", "stranger", "--role", "admin"
        node.kill()
        node.wipe()
        node.settings["access_keys"] = None
        self.addCleanup(self.restart, node)
        self.addCleanup(node.settings.clear)
        node.start()

        def serves():
            self.error_of(stranger, *intrusion, timeout="1s")
            return admin.attempt("whoami", timeout="5s").returncode == 0

        wait_for("the node to serve", serves)
        self.assertIn("authentication is required", self.error_of(stranger, *intrusion))
        self.assertNotIn("stranger", admin.text("key list"))

    def test_a_starting_node_does_not_reject_a_key_that_it_has_missed(self):
        node = self.nodes[1]
        node.kill()
        user = self.user(roles=["view"]).through(node)

        def waits_for_keys():
            error = self.error_of(user, "whoami", timeout="3s")
            self.assertNotIn("UnrecognizedClient", error)
            return "current access keys" in error

        for other in self.others(node):  # Without them, it cannot catch up.
            other.signal(signal.SIGSTOP)
        try:
            node.start()
            wait_for("the node's response", waits_for_keys)
        finally:
            for other in self.others(node):
                other.signal(signal.SIGCONT)
        self.assertIn(f"user/{user.name}", user.text("whoami"))
        self.cluster.wait_until_healthy()

    def test_sighup_reopens_an_audit_log_that_was_moved(self):
        node, path = self.nodes[0], self.cluster.directory / "audit-1.log"
        path.rename(path.with_name("moved.log"))
        node.signal(signal.SIGHUP)
        wait_for("a new audit log", path.exists)
        self.new_load(through=node)
        wait_for("the entry", lambda: "kinesis:CreateStream" in path.read_text())

    def test_certificates_are_replaced_while_the_nodes_serve(self):
        cluster, node = self.cluster, self.nodes[0]
        key = cluster.certificates / "node-1.key"
        old_key = key.read_bytes()
        cluster.certify(node)
        key.write_bytes(old_key)
        node.wait_for_log("the private key does not match the certificate")
        self.root.through(node).text("whoami")

        shutil.rmtree(cluster.certificates)
        self.root.local("cert authority", "--dir", cluster.certificates)
        for each in self.nodes:
            cluster.certify(each)
        tls_context.cache_clear()
        cluster.wait_until_healthy()  # Its calls trust only the new authority.
        self.restart(self.nodes[1])

    def test_no_disk_has_the_data_or_the_key_of_an_encrypted_record(self):
        self.root.text("stream create", "plain", "--wait")
        self.root.text("stream create", "secret", "--encrypt", "--wait")
        texts = []
        for stream in "plain", "secret":
            key, data = f"key-of-{stream}", f"data-of-{stream}"
            self.root.text("put", stream, "--key", key, stdin=f"{data}\n" * 100)
            texts += key, data
        keys = self.cluster.master_keys
        lost, new = keys.read_text(), new_master_key()

        def restart_with(text):
            self.cluster.stop()  # This moves the records from the log to the store.
            keys.write_text(text)
            self.start_serving(*self.nodes)
            self.assertEqual(self.stored("plain"), ["data-of-plain"] * 100)

        restart_with(new)
        self.assertIn("KMSNotFoundException", self.root.attempt("get", "secret").stderr)
        restart_with(new + lost)
        self.cluster.wait_until_healthy()
        self.assertEqual(self.stored("secret"), ["data-of-secret"] * 100)
        self.assertEqual(self.on_disk(texts), {"key-of-plain", "data-of-plain"})

    def test_large_encrypted_requests_keep_the_order_of_each_key(self):
        load = self.new_load()
        self.root.text(
            "stream start-stream-encryption",
            self.stream,
            "--key-id",
            "alias/any",
            "--wait",
        )
        load.start_producer()
        # The records wait in the producer, so several threads encrypt each request.
        for size in range(1, 5_000, 100):
            load.produce(100, size, keys=100)
        self.check()


if __name__ == "__main__":
    unittest.main()
