"""Backups and channels write to an S3 that fails, with temporary credentials."""

import base64
import json
import os
import unittest
from unittest import mock

from clients import CallError, Client
from deployment import allow
from mock_s3 import BUCKET, MockS3, error
from processes import wait_for
from production import ProductionTest, events

EMPTY_SUCCESS = (200, "", {})
THROTTLED = error(503, "SlowDown")


class ClientWithVariables(Client):
    def __init__(self, cluster, variables):
        super().__init__(cluster, None)
        self.variables = variables

    def environment(self):
        return {**super().environment(), **self.variables}

    def log_in(self, key):
        """Stores the cluster's key, so that the AWS variables are free for S3."""
        flags = super().connection_flags("30s")
        self.local("login", *flags, stdin=f"{key.id}\n{key.secret}\n")

    def connection_flags(self, timeout):
        # With --endpoint, the command would not use the stored key.
        return ["--timeout", timeout, "--output", "json"]


class ObjectStoresTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        cluster = cls.cluster = cls.new_cluster()
        certificate = cluster.certificates / "node-1.crt"
        cls.s3 = MockS3(certificate, certificate.with_suffix(".key"))
        cls.addClassCleanup(cls.s3.close)
        cls.token_file = cluster.directory / "identity-token"
        cls.isolated = {
            "HOME": str(cluster.directory),
            "AWS_CA_BUNDLE": str(cluster.authority),
            # Even a client that ignored the endpoint would reach only the mock.
            "https_proxy": cls.s3.url.replace("https:", "http:"),
            "no_proxy": "127.0.0.1,127.0.1.1,127.0.1.2,127.0.1.3",
        }
        role = {
            "PATH": os.environ["PATH"],
            "AWS_ENDPOINT_URL": cls.s3.url,
            "AWS_ROLE_ARN": "arn:aws:iam::000000000000:role/nodes",
            "AWS_WEB_IDENTITY_TOKEN_FILE": str(cls.token_file),
        }
        cluster.settings["channels"] = "s3"
        with mock.patch.dict(os.environ, {**cls.isolated, **role}, clear=True):
            cluster.start()

    def operator(self, **variables):
        """A user whose profile has S3's endpoint and a credential_process."""
        directory = self.cluster.directory
        key_file = directory / "s3-key.json"
        key_file.write_text(json.dumps({"Version": 1, **self.s3.new_key()}))
        config = directory / "aws-config"
        config.write_text(
            f"[default]\nendpoint_url = {self.s3.url}\n"
            f"credential_process = cat {key_file}\n"
        )
        own = {
            "AWS_CONFIG_FILE": str(config),
            "TRIREME_CONTEXTS": str(directory / f"{self.id()}.json"),
        }
        return ClientWithVariables(self.cluster, {**self.isolated, **own, **variables})

    def test_a_backup_is_complete_although_s3_fails(self):
        key = self.user(
            allow("trireme:BackupGroup", "trireme:GetClusterStatus"),
            allow("trireme:RestoreStream"),
        ).key
        operator = self.operator()
        operator.log_in(key)
        # These shards share a replication group, whose object needs two parts.
        self.root.text("stream create", "large", "--shards", 8, "--wait")
        lines = [base64.b64encode(os.urandom(75_000)).decode() for _ in range(240)]
        self.put("large", lines)

        self.s3.faults["part"] += [THROTTLED]
        self.s3.faults["complete"] += [EMPTY_SUCCESS, error(200, "InternalError")]
        place = f"s3://{BUCKET}/nightly größe"
        created = operator.attempt("backup create", place)
        self.assertEqual(created.returncode, 0, created.stderr)
        self.assertRegex(
            created.stderr, "(?s)SlowDown.*no complete result.*InternalError"
        )
        self.assertEqual(self.s3.uploads, {})
        self.assertEqual(operator.cli("backup verify", place)["Runs"], 1)
        operator.text("backup restore", place, "large", "--as", "restored")
        self.assertTrue(sorted(self.stored("restored")) == sorted(lines))

    def test_backups_work_with_each_service_s_rules_for_etags_and_parts(self):
        operator = self.operator()
        operator.log_in(self.root.key)
        self.root.text("stream create", "wide", "--shards", 1, "--wait")
        self.addCleanup(self.root.text, "stream delete", "wide")
        self.addCleanup(setattr, self.s3, "dialect", "aws")
        for dialect, count in (("ceph", 1), ("r2", 480)):
            self.s3.dialect, place = dialect, f"s3://{BUCKET}/{dialect}"
            # For R2, the group's object has three parts.
            lines = [
                base64.b64encode(os.urandom(75_000)).decode() for _ in range(count)
            ]
            self.put("wide", lines)
            for _ in range(3):
                operator.text("backup create", place)
            operator.text("backup prune", place, "--keep", "1ms")
            self.assertEqual(operator.cli("backup verify", place)["Runs"], 1)

    def test_a_prune_deletes_versions_or_says_that_it_cannot(self):
        operator = self.operator()
        operator.log_in(self.root.key)
        place = f"s3://{BUCKET}/versioned"
        self.addCleanup(setattr, self.s3, "is_versioned", False)
        self.addCleanup(self.s3.denied.clear)
        self.s3.is_versioned = True
        self.s3.denied |= {"list_versions", "delete_version"}
        for _ in range(2):
            self.assertEqual(operator.attempt("backup create", place).stderr, "")
        prune = "backup prune", place, "--keep", "1ms"
        for operation, action in (
            ("list_versions", "s3:ListBucketVersions"),
            ("delete_version", "s3:DeleteObjectVersion"),
        ):
            pruned = operator.attempt(*prune)
            self.assertEqual(pruned.returncode, 5, pruned.stderr)
            self.assertIn(f"allow {action}", pruned.stderr)
            self.s3.denied.remove(operation)
        operator.text(*prune)
        self.assertLessEqual(self.s3.versions.keys(), self.s3.objects.keys())
        self.assertEqual(operator.cli("backup verify", place)["Runs"], 1)

    def test_an_unknown_authority_is_explained(self):
        with self.assertRaisesRegex(CallError, "ca-certificates or set AWS_CA_BUNDLE"):
            self.operator(AWS_CA_BUNDLE="").local("backup list", f"s3://{BUCKET}/any")

    def test_a_channel_delivers_with_a_role_whose_key_ends(self):
        self.root.text("stream create", "clicks", "--shards", 1, "--wait")
        self.root.text(
            "channel create", "lake", "--stream", "clicks", "--bucket", BUCKET
        )
        self.root.text("channel update", "lake", "--freshness", 1)

        def delivered():
            with self.s3.lock:
                objects = [
                    data for key, data in self.s3.objects.items() if "lake" in key
                ]
            return {line for data in objects for line in data.decode().splitlines()}

        expected = set()
        for first in (0, 100):
            with self.s3.lock:
                self.s3.keys.clear()
                self.s3.identity_token = f"token-{first}"
                self.token_file.write_text(self.s3.identity_token)
                self.s3.faults["put"] += [EMPTY_SUCCESS, THROTTLED]
            expected.update(self.put("clicks", events(100, first)))
            wait_for("the records in the bucket", lambda: delivered() == expected)
            self.assertEqual(self.s3.faults["put"], [])


if __name__ == "__main__":
    unittest.main()
