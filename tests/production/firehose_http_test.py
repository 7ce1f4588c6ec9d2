"""Delivery streams that write to HTTP endpoints."""

import functools
import itertools
import json
import signal
import subprocess
import unittest

from deployment import new_master_key
from firehose_case import (
    FirehoseTestCase,
    concurrently,
    delivery_arn,
    hints,
    numbered,
    processing,
    s3,
    transform,
)
from mock_endpoint import MockEndpoint, reply
from processes import wait_for

FAILED = "http-endpoint-failed/"


def status(code, **more):
    return functools.partial(reply, status=code, **more)


class FirehoseHttpTest(FirehoseTestCase):
    @classmethod
    def firehose_settings(cls):
        def new_endpoint(name):
            endpoint = MockEndpoint(cls.cluster.root, cls.cluster.directory / name)
            cls.addClassCleanup(endpoint.close)
            return endpoint

        cls.endpoint, cls.second = new_endpoint("first-ca"), new_endpoint("second-ca")
        first_ca, second_ca = str(cls.endpoint.authority), str(cls.second.authority)
        return {
            "http_endpoints": [
                {"url": f"{cls.endpoint.url}/in", "ca": first_ca},
                {"url": f"{cls.second.url}/second", "ca": second_ca},
                {"url": f"{cls.second.url}/wrong-ca", "ca": first_ca},
                {"url": f"{cls.second.url}/revoked", "ca": second_ca},
            ]
        }

    def to_endpoint(self, name, url=None, key=None, retry_seconds=300, **settings):
        """Creates a delivery stream and a bucket. Its path is /in/NAME."""
        address = {"Url": url or f"{self.endpoint.url}/in/{name}"}
        (self.cluster.buckets / name).mkdir(exist_ok=True)
        self.create(
            name,
            HttpEndpointDestinationConfiguration={
                "EndpointConfiguration": {
                    **address,
                    **({"AccessKey": key} if key else {}),
                },
                "RetryOptions": {"DurationInSeconds": retry_seconds},
                "S3Configuration": s3(name),
                **hints(0),
                **settings,
            },
        )
        return name

    def assert_accepted(self, path, records, endpoint=None):
        """Returns all requests for the path."""
        endpoint = endpoint or self.endpoint
        wait_for(
            f"records at {path}", lambda: len(endpoint.accepted(path)) >= len(records)
        )
        self.assertEqual(endpoint.accepted(path), records)
        return endpoint.received(path)

    def test_requests_follow_the_protocol(self):
        attributes = {"env": "test", "größe": 'a "quoted"\ttext'}
        listed = [
            {"AttributeName": name, "AttributeValue": value}
            for name, value in attributes.items()
        ]
        self.to_endpoint("bare")
        self.to_endpoint(
            "full",
            url=f"{self.endpoint.url}/in/full?token=a%20b",
            key="Bearer abc",
            RequestConfiguration={
                "ContentEncoding": "GZIP",
                "CommonAttributes": listed,
            },
        )
        records = [b"text", b"", bytes(range(256))]
        for name in ("bare", "full"):
            self.send(name, records)
        (bare,) = self.assert_accepted("/in/bare", records)
        (full,) = self.assert_accepted("/in/full?token=a%20b", records)
        for name, request, key, encoding in (
            ("bare", bare, None, None),
            ("full", full, "Bearer abc", "gzip"),
        ):
            expected = {
                "X-Amz-Firehose-Protocol-Version": "1.0",
                "X-Amz-Firehose-Request-Id": request.body["requestId"],
                "X-Amz-Firehose-Source-Arn": delivery_arn(name),
                "X-Amz-Firehose-Access-Key": key,
                "Content-Type": "application/json",
                "Content-Encoding": encoding,
                "Authorization": None,
            }
            self.assertEqual({one: request.headers[one] for one in expected}, expected)
            self.assertGreater(request.body["timestamp"], 10**12)
            self.assertEqual(self.keys(name), [])
        self.assertEqual(
            json.loads(full.headers["X-Amz-Firehose-Common-Attributes"]),
            {"commonAttributes": attributes},
        )

    def test_requests_are_limited_in_size(self):
        name = self.to_endpoint("sized", **hints(0, megabytes=1))
        records = self.send(name, [one.rjust(300_000, b".") for one in numbered(10)])
        for request in self.assert_accepted("/in/sized", records):
            self.assertLessEqual(sum(map(len, request.records())), 2**20)

    def test_only_listed_urls_are_accepted(self):
        url, other = self.endpoint.url, self.second.url
        name = self.to_endpoint("listed")
        for near_miss in (
            url,
            f"{url}/inbox",
            f"{url}/IN",
            f"{url}/?/in",
            f"{url}/in/../admin",
            f"{url}/in/%2e%2E/admin",
            f"{url}/in/..%2fadmin",
            f"{url}/in/..\\admin",
            f"{url}/in/a b",
            f"{url}/second",
            f"{other}/in",
            f"{url}@{other.removeprefix('https://')}/in",
            f"{url.replace('https', 'http')}/in",
            f"{url.replace('127.0.0.1', 'localhost')}/in",
        ):
            with self.subTest(near_miss):
                with self.rejects("(InvalidArgument|Validation)", "[Uu]rl|URL"):
                    self.to_endpoint("near-miss", url=near_miss)
                with self.rejects("(InvalidArgument|Validation)", "[Uu]rl|URL"):
                    self.update(
                        name, "HttpEndpoint", EndpointConfiguration={"Url": near_miss}
                    )
        with self.rejects("(InvalidArgument|Validation)", "ccessKey"):
            self.to_endpoint("near-miss", key="a\r\nX-Other: b")
        with self.rejects("InvalidArgument", "SecretsManager"):
            self.to_endpoint("near-miss", SecretsManagerConfiguration={"Enabled": True})
        self.assertNotIn("near-miss", self.names())
        self.assertEqual(self.backing_streams("near-miss"), [])
        self.assert_accepted("/in/listed", self.send(name, numbered(1)))

    def test_a_wrong_response_is_retried_with_the_same_id(self):
        elsewhere = {"location": f"{self.endpoint.url}/in/redirected"}
        faults = {
            "error": status(500, errorMessage="busy"),
            "created": status(201),
            "other-id": status(200, requestId="another"),
            "not-json": lambda _: (200, {}, "OK"),
            "empty": lambda _: (200, {}, ""),
            "huge": status(200, padding="x" * 2**21),
            "redirect": status(307, headers=elsewhere),
        }
        records = numbered(3)
        with concurrently() as start:
            for name in faults:
                start(self.to_endpoint, name)
        for name, fault in faults.items():
            self.endpoint.faults[f"/in/{name}"] = iter([fault])
            self.send(name, records)
        for name in faults:
            with self.subTest(name):
                first, second = self.assert_accepted(f"/in/{name}", records)
                self.assertEqual(first.body["requestId"], second.body["requestId"])
                self.assertEqual(self.keys(name), [])
        self.assertEqual(self.endpoint.received("/in/redirected"), [])

    def test_records_that_are_not_accepted_go_to_the_bucket(self):
        busy = status(503, errorMessage="try tomorrow")
        self.endpoint.faults["/in/expired"] = itertools.repeat(busy)
        self.endpoint.faults["/in/too-large"] = iter([status(413)])
        wrong_ca = f"{self.second.url}/wrong-ca"
        with concurrently() as start:
            start(self.to_endpoint, "expired", retry_seconds=1)
            start(self.to_endpoint, "too-large", retry_seconds=7200)
            start(self.to_endpoint, "untrusted", wrong_ca, retry_seconds=0)
        records = numbered(3)
        for name in ("expired", "too-large", "untrusted"):
            self.send(name, records)
        for name, reason in (
            ("expired", "try tomorrow"),
            ("too-large", "413"),
            ("untrusted", "certificate"),
        ):
            failed = self.failed(name, 3, FAILED)
            self.assertEqual(list(failed), records)
            self.assertIn(reason, failed[records[0]]["errorMessage"])
            attempts = failed[records[0]]["attemptsMade"]
            if name != "untrusted":
                self.assertEqual(attempts, len(self.endpoint.received(f"/in/{name}")))
            self.assertEqual(attempts > 1, name == "expired")
        self.assertEqual(self.second.received("/wrong-ca"), [])
        wait_for("the reason", lambda: "413" in self.failure("too-large"))
        self.assert_accepted("/in/too-large", self.send("too-large", [b"small"]))
        wait_for("a clean status", lambda: not self.failure("too-large"))
        wait_for(
            "the count of failed records",
            lambda: self.metric("records_total", "expired", outcome="refused") == 3,
        )

    def test_a_missing_error_bucket_does_not_repeat_accepted_requests(self):
        handler = processing(transform(self.set_program("once")))
        name = self.to_endpoint("once", **handler)
        (self.cluster.buckets / name).rmdir()
        self.send(name, [b"one\n", b"fail it\n"])
        wait_for("the reason", lambda: "does not exist" in self.failure(name))
        self.new_bucket(name)
        self.assertEqual(list(self.failed(name, 1)), [b"fail it\n"])
        self.assertEqual(len(self.assert_accepted("/in/once", [b"ONE\n"])), 1)
        self.assertEqual(len(self.invocations("once")), 1)

    def test_all_data_keeps_the_source_records(self):
        handler = processing(transform(self.set_program("upper")))
        name = self.to_endpoint(
            "all",
            S3BackupMode="AllData",
            S3Configuration=s3("all", Prefix="source/", ErrorOutputPrefix="e/"),
            **handler,
        )
        records = self.send(name, [b"one\n", b"drop it\n", b"fail it\n"])
        self.assert_accepted("/in/all", [b"ONE\n"])
        self.assertEqual(
            list(self.failed(name, 1, "e/processing-failed/")), records[2:]
        )
        self.endpoint.faults["/in/all"] = iter([status(413)])
        records += self.send(name, [b"two\n"])
        self.assertEqual(len(self.failed(name, 1, f"e/{FAILED}")), 1)
        self.assert_delivered(name, records, "source/")

    def test_an_update_takes_over_the_records_that_are_being_retried(self):
        self.endpoint.faults["/in/moved"] = itertools.repeat(
            status(500, errorMessage="down")
        )
        name = self.to_endpoint("moved", key="old key", retry_seconds=7200)
        records = self.send(name, numbered(3))
        wait_for("the reason", lambda: "status 500" in self.failure(name))
        self.assertIn("delivery stream moved, endpoint: down", self.logs())
        self.assertGreater(self.metric("failing", name), 0)
        wait_for("the delay", lambda: self.metric("behind_seconds", name))

        address = {"Url": f"{self.second.url}/second"}
        with self.rejects("InvalidArgument", "AccessKey"):
            self.update(name, "HttpEndpoint", EndpointConfiguration=address)
        address["AccessKey"] = "new key"
        self.update(name, "HttpEndpoint", EndpointConfiguration=address)
        (request,) = self.assert_accepted("/second", records, self.second)
        self.assertEqual(request.headers["X-Amz-Firehose-Access-Key"], "new key")
        self.assertEqual(self.keys(name), [])
        wait_for("a clean status", lambda: not self.failure(name))

    def restart(self):
        for node in self.cluster.nodes:
            node.stop()
        self.cluster.start()

        def are_leaders_at_home():
            groups = self.root.rpc("Cluster/GetClusterStatus")["groups"]
            return all(one["leader"] == one["group_id"] % 3 + 1 for one in groups)

        # A change of leader repeats the request that is in flight.
        wait_for("the leaders to settle", are_leaders_at_home)

    def test_records_wait_once_their_url_is_no_longer_listed(self):
        name = self.to_endpoint("revoked", f"{self.second.url}/revoked")
        self.cluster.settings["firehose"]["http_endpoints"].pop()
        self.restart()
        records = self.send(name, numbered(2))
        wait_for("the reason", lambda: "is not allowed" in self.failure(name))
        address = {"Url": f"{self.endpoint.url}/in/revoked"}
        self.update(name, "HttpEndpoint", EndpointConfiguration=address)
        self.assert_accepted("/in/revoked", records)
        self.assertEqual(self.second.received("/revoked"), [])

    def load_master_keys(self, *keys):
        def ids(node):
            status = self.root.through(node).api("Cluster/GetClusterStatus")
            return status["master_keys"]["ids"]

        before = ids(self.cluster.nodes[0])
        self.cluster.master_keys.write_text("".join(keys))
        for node in self.cluster.nodes:
            node.signal(signal.SIGHUP)
            wait_for("the reload", lambda node=node: ids(node) != before)

    def test_the_access_key_stays_secret_and_survives_a_rotation(self):
        key, name = "a very secret access key", "secret"
        self.to_endpoint(name, key=key)
        records = self.send(name, numbered(1))
        self.assert_accepted("/in/secret", records)
        shown = [self.describe(name), self.root.cli("channel describe", name)]
        self.assertNotIn(key, json.dumps(shown) + self.logs())
        self.assertEqual(self.on_disk([key]), set())
        place = self.cluster.directory / "backup"
        self.root.text("backup create", place)
        for text, is_there in ((key, False), ("/in/secret", True)):
            found = subprocess.run(["grep", "-rqF", text, place], check=False)
            self.assertEqual(found.returncode, 0 if is_there else 1, text)

        old, new = self.cluster.master_keys.read_text(), new_master_key()
        self.load_master_keys(new, old)
        self.root.text("cluster rewrap-keys")
        self.load_master_keys(new)
        # A restart leaves nothing in the nodes' memory.
        self.restart()
        address = {"Url": f"{self.endpoint.url}/in/rotated"}
        self.update(name, "HttpEndpoint", EndpointConfiguration=address)
        (request,) = self.assert_accepted(
            "/in/rotated", self.send(name, numbered(1, 1))
        )
        self.assertEqual(request.headers["X-Amz-Firehose-Access-Key"], key)


if __name__ == "__main__":
    unittest.main()
