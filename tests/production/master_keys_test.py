"""Encryption needs a master key, and no backup has a usable secret."""

import stat
import subprocess
import tempfile
import unittest
from pathlib import Path

from clients import CallError, Client
from deployment import allow
from firehose_case import entries, hints, s3
from issuer import AUDIENCE, SUBJECT, Issuer
from mock_endpoint import MockEndpoint
from processes import die_with_parent, free_port, wait_for
from production import BINARIES, KEY_ALIAS, ProductionTest, arn, covers, events

HOOK = {"DeliveryStreamName": "hook"}
ENDPOINT_KEY, QUERY = "key-of-the-endpoint", "?token=in-the-query"
KMS = {"EncryptionType": "KMS", "KeyId": KEY_ALIAS}


class WithoutMasterKeyTest(ProductionTest):
    """The cluster begins without a master key, and gets one later."""

    @classmethod
    def setUpClass(cls):
        cluster = cls.cluster = cls.new_cluster()
        cls.issuer = Issuer("https://kubernetes.test", cluster.directory)
        cls.endpoint = MockEndpoint(cluster.root, cluster.directory / "endpoint")
        cls.addClassCleanup(cls.endpoint.close)
        allowed = {"url": cls.endpoint.url, "ca": str(cls.endpoint.authority)}
        cluster.settings = {
            "master_keys": None,
            "firehose": {"http_endpoints": [allowed]},
            "oidc_issuers": [
                {"issuer": cls.issuer.name, "jwks_file": str(cls.issuer.key_set)}
            ],
        }
        cluster.start()

    def create_hook(self, **request):
        self.address = {"Url": f"{self.endpoint.url}/in{QUERY}"}
        self.root.aws(
            "firehose:CreateDeliveryStream",
            HttpEndpointDestinationConfiguration={
                "EndpointConfiguration": {**self.address, "AccessKey": ENDPOINT_KEY},
                "S3Configuration": s3("failed"),
                **hints(0),
            },
            **HOOK,
            **request,
        )

    def put_to_hook(self, record):
        self.root.aws("firehose:PutRecordBatch", Records=entries([record]), **HOOK)

    def assert_delivered_with_secrets(self, record):
        path = f"/in{QUERY}"
        wait_for("the delivery", lambda: record in self.endpoint.accepted(path))
        headers = self.endpoint.received(path)[-1].headers
        self.assertEqual(headers["X-Amz-Firehose-Access-Key"], ENDPOINT_KEY)
        self.assertEqual(self.endpoint.received("/in"), [])

    def can_assume_role(self):
        try:
            return Client(self.cluster, None).form(
                "sts:AssumeRoleWithWebIdentity",
                Version="2011-06-15",
                RoleArn="arn:aws:iam::000000000000:role/pods",
                RoleSessionName="pod",
                WebIdentityToken=self.issuer.token(),
            )
        except CallError:
            return None

    def back_up_and_restore(self, name, *secrets):
        """Returns what `backup create` says that it has left out."""
        place = self.cluster.directory / name
        left_out = self.root.cli("backup create", place)["LeftOutSecrets"]
        stored = b"".join(p.read_bytes() for p in place.rglob("*") if p.is_file())
        self.assertIn(b"/in", stored)
        for secret in (*secrets, ENDPOINT_KEY, QUERY):
            self.assertNotIn(secret.encode(), stored)
        self.cluster.stop()
        for node in self.cluster.nodes:
            node.wipe()
        self.cluster.start("--restore", place)
        return "\n".join(left_out)

    def assert_encryption_is_rejected(self):
        self.root.text("stream create", "plain", "--wait")
        with self.assertRaisesRegex(CallError, "no master key; set `master_keys`"):
            self.root.text("stream create", "secret", "--encrypt")
        with self.assertRaisesRegex(CallError, "KMSNotFoundException"):
            self.root.aws("kinesis:StartStreamEncryption", StreamName="plain", **KMS)
        with self.assertRaisesRegex(CallError, "InvalidKMSResourceException"):
            self.create_hook(
                DeliveryStreamEncryptionConfigurationInput={"KeyType": "AWS_OWNED_CMK"}
            )
        self.assertEqual(self.root.aws("kinesis:ListStreams")["StreamNames"], ["plain"])

    def test_a_backup_leaves_secrets_out_until_a_master_key_wraps_them(self):
        self.assert_encryption_is_rejected()
        user = self.user(allow("ListStreams"))
        trust = "--issuer", self.issuer.name, "--audience", AUDIENCE
        self.root.text("role put", "pods", *trust, "--subject", SUBJECT, "--role=admin")
        self.new_bucket("failed")
        self.create_hook()
        left_out = self.back_up_and_restore("without", user.key.secret)
        self.assertRegex(left_out, f"(?s)access keys of {user.name} .*streams hook ")
        self.assertIn(
            "`trireme key rotate USER`", self.cluster.nodes[0].log.read_text()
        )
        with self.assertRaisesRegex(CallError, "UNAUTHENTICATED"):
            user.rpc("Streams/ListStreams")
        wait_for("a new secret of the role", self.can_assume_role)

        self.put_to_hook(b"waits")
        wait_for(
            "the report of the missing secrets",
            lambda: "without its secrets" in self.root.text("channel describe", "hook"),
        )
        bare = {**self.address, "Url": self.address["Url"].partition("?")[0]}
        # After the first update, the stream still waits for the query.
        for version, address in ("1", bare), ("2", self.address):
            self.root.aws(
                "firehose:UpdateDestination",
                CurrentDeliveryStreamVersionId=version,
                DestinationId="destinationId-000000000001",
                HttpEndpointDestinationUpdate={
                    "EndpointConfiguration": {**address, "AccessKey": ENDPOINT_KEY}
                },
                **HOOK,
            )
            if address is bare:
                left_out = self.root.cli("backup create", self.cluster.directory / "b")
                self.assertIn("delivery streams hook", str(left_out["LeftOutSecrets"]))
        self.assert_delivered_with_secrets(b"waits")
        made = self.root.cli("key rotate", user.name)["AccessKey"]
        user.key = type(user.key)(made["AccessKeyId"], made["SecretAccessKey"])

        # Only the node that serves the backup has the master key so far.
        del self.cluster.settings["master_keys"]
        first = self.cluster.nodes[0]
        first.stop()
        first.start()
        self.cluster.wait_until_healthy()
        self.root = self.root.through(first)
        with self.assertRaisesRegex(CallError, "node [23] has no master key"):
            self.root.text("stream create", "secret", "--encrypt")
        self.assertEqual(self.back_up_and_restore("with", user.key.secret), "")
        user.rpc("Streams/ListStreams")
        self.assertTrue(self.can_assume_role())
        self.put_to_hook(b"restored")
        self.assert_delivered_with_secrets(b"restored")
        described = self.root.aws("firehose:DescribeDeliveryStream", **HOOK)
        self.assertIn(QUERY, str(described))


class NewStreamsTest(ProductionTest):
    @covers("Streams/CreateEncryptedStream")
    def test_a_stream_is_encrypted_by_its_creation(self):
        request = {"stream_name": "orders", "shard_count": 1}
        creator = self.user(allow("CreateStream"))
        with self.assertRaisesRegex(CallError, "kinesis:StartStreamEncryption"):
            creator.rpc("Streams/CreateEncryptedStream", **request)
        user = self.user(allow("CreateStream", "StartStream*", on=arn("orders")))
        user.rpc("Streams/CreateEncryptedStream", **request)
        self.assertEqual(self.settled("orders")["encryption_type"], "KMS")
        lines = self.put("orders", events(3))
        self.assertCountEqual(self.stored("orders"), lines)
        self.assertEqual(self.on_disk(["card 4111"]), set())

    def test_the_setting_encrypts_every_new_stream(self):
        place = self.cluster.directory / "backup"
        self.root.text("stream create", "old", "--wait")
        lines = self.put("old", ["plain"])
        self.root.text("backup create", place)
        node = self.cluster.nodes[0]
        self.cluster.settings["encrypt_new_streams"] = True
        node.stop()
        node.start()
        self.cluster.wait_until_healthy()
        root = self.root.through(node)
        root.aws("kinesis:CreateStream", StreamName="aws", ShardCount=1)
        root.text("backup restore", place, "old", "--as", "copy")
        for stream in ("aws", "copy"):
            self.assertEqual(self.settled(stream)["encryption_type"], "KMS")
        self.assertEqual(self.stored("copy"), lines)
        with self.assertRaisesRegex(CallError, "encrypt_new_streams"):
            root.aws("kinesis:StopStreamEncryption", StreamName="aws", **KMS)


class DevClusterTest(unittest.TestCase):
    def run_commands(self, directory, *commands):
        """Starts a cluster, and returns the output of the last command."""
        address = f"127.0.0.1:{free_port()}"
        trireme = [f"{BINARIES}/trireme", "--endpoint", address]
        with subprocess.Popen(
            [f"{BINARIES}/triremed", "--dev", "--data-dir", directory]
            + ["--listen", address, "--kinesis-listen", "none"]
            + ["--operations-listen", "none"],
            stdout=subprocess.DEVNULL,
            preexec_fn=die_with_parent,
        ) as daemon:
            try:
                for command in ("cluster status --wait", *commands):
                    output = subprocess.check_output([*trireme, *command.split()])
            finally:
                daemon.terminate()
        return output

    def test_it_creates_a_master_key_and_keeps_it(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.run_commands(
            directory, "stream create s --encrypt --wait", "put s --key k --data kept"
        )
        self.assertEqual(
            stat.S_IMODE((directory / "master-keys").stat().st_mode), 0o600
        )
        self.assertIn(b"kept", self.run_commands(directory, "get s"))


if __name__ == "__main__":
    unittest.main()
