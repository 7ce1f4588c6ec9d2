"""Retries, reports of failed records, failure destinations and failing processes."""

import json
import os
import pathlib
import signal
import socket
import struct
import unittest

from function_case import GROUP, on_failure, python_runtime, text_of
from mock_s3 import BUCKET, REGION, MockS3, error
from processes import wait_for
from production import arn, shard_id
from remote_case import REPORTS, RemoteTest, report
from runtime_checks import seconds


def has_ended(pid):
    try:
        return ") Z " in pathlib.Path(f"/proc/{pid}/stat").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return True


def listening_addresses(port):
    """The IPv4 addresses on which this port is open."""
    rows = map(str.split, pathlib.Path("/proc/net/tcp").read_text().splitlines())
    return [
        socket.inet_ntoa(struct.pack("=I", int(row[1][:8], 16)))
        for row in rows
        if row[1].endswith(f":{port:04X}") and row[3] == "0A"
    ]


def range_of(failure):
    batch = failure["KinesisBatchInfo"]
    return batch["startSequenceNumber"], batch["endSequenceNumber"], batch["batchSize"]


class RetryTest(RemoteTest):
    def test_a_batch_without_attempts_left_goes_to_the_failure_stream(self):
        numbers = self.put_records(*"abcd")
        destination = self.failure_stream()
        self.start(
            {
                "BatchSize": 3,
                "MaximumRetryAttempts": 2,
                "DestinationConfig": destination,
            }
        )
        for _ in range(3):
            call = self.expect("abc")
            call.throw()
        self.expect("d").respond()
        self.wait_until_checkpointed()

        (failure,) = self.failures(1)
        self.assertEqual(range_of(failure), (numbers[0], numbers[2], 3))
        request, batch = failure["requestContext"], failure["KinesisBatchInfo"]
        self.assertEqual(request["condition"], "RetryAttemptsExhausted")
        self.assertEqual(request["approximateInvokeCount"], 3)
        self.assertEqual(request["functionArn"], call.context["functionArn"])
        self.assertEqual(failure["responseContext"]["functionError"], "Unhandled")
        self.assertEqual(failure["responseContext"]["statusCode"], 200)
        self.assertEqual(failure["version"], "1.0")
        self.assertEqual(batch["shardId"], shard_id(0))
        self.assertEqual(batch["streamArn"], arn(self.stream))
        self.assertAlmostEqual(
            seconds(batch["approximateArrivalOfFirstRecord"]),
            call.records[0]["approximateArrivalTimestamp"],
            delta=0.0015,
        )
        for name, labels, value in (
            ("invocations_total", {"stream": self.stream, "group": GROUP}, 4),
            ("duration_seconds_count", {}, 4),
            ("errors_total", {"kind": "function"}, 3),
            ("records_total", {}, 1),
            ("discarded_records_total", {"reason": "retry_attempts_exhausted"}, 3),
        ):
            self.assertEqual(self.worker.metric(name, **labels), value, name)

    def test_a_bucket_gets_the_records_and_nothing_is_skipped_while_it_fails(self):
        certificate = self.cluster.certificates / "node-1.crt"
        s3 = MockS3(certificate, certificate.with_suffix(".key"))
        self.addCleanup(s3.close)
        s3.faults["put"] = [error(403, "AccessDenied")] * 1000
        s3.keys["failures"] = ("secret-of-failures", None)
        numbers = self.put_records(*"ab")
        self.start(
            {
                "MaximumRetryAttempts": 0,
                "DestinationConfig": on_failure(f"arn:aws:s3:::{BUCKET}"),
            },
            AWS_ENDPOINT_URL_S3=s3.url,
            AWS_CA_BUNDLE=self.cluster.authority,
            AWS_REGION=REGION,
            TRIREME_S3_ACCESS_KEY_ID="failures",
            TRIREME_S3_SECRET_ACCESS_KEY="secret-of-failures",
        )
        self.expect("ab").throw()
        self.worker.wait_for(
            "three attempts to write the object",
            lambda: self.worker.metric("destination_failures_total") >= 3,
        )
        self.assertGreater(self.lags()[shard_id(0)], 0)
        with s3.lock:
            s3.faults.clear()
        self.expect_no_more()

        ((name, body),) = s3.objects.items()
        self.assertRegex(name, rf"^aws/lambda/[\w-]+/{shard_id(0)}/\d{{4}}/\d\d/\d\d/")
        failure = json.loads(body)
        self.assertEqual(range_of(failure), (*numbers, 2))
        records = json.loads(failure["payload"])["Records"]
        self.assertEqual([text_of(record) for record in records], ["a", "b"])

    def test_bisecting_isolates_the_record_that_fails(self):
        numbers = self.put_records(*"abcdefgh")
        self.start(
            {
                "BisectBatchOnFunctionError": True,
                "MaximumRetryAttempts": 1,
                "DestinationConfig": self.failure_stream(),
            }
        )
        for texts in ("abcdefgh", "abcd", "ab", "cd", "c", "c", "d", "efgh"):
            call = self.expect(texts)
            call.throw() if "c" in texts else call.respond()
        self.expect_no_more()
        (failure,) = self.failures(1)
        self.assertEqual(range_of(failure), (numbers[2], numbers[2], 1))

    def test_a_response_is_ignored_unless_the_mapping_asks_for_reports(self):
        numbers = self.put_records(*"abcd")
        self.start({"BatchSize": 2})
        self.expect("ab").respond(report(numbers[0]))
        self.expect("cd").respond(report("unknown"))
        self.expect_no_more()

    def test_a_report_without_items_is_a_success(self):
        responses = (None, {}, {"batchItemFailures": []}, {"batchItemFailures": None})
        self.put_records(*"abcd")
        self.start({"BatchSize": 1, **REPORTS})
        for text, response in zip("abcd", responses, strict=True):
            self.expect(text).respond(response)
        self.expect_no_more()

    def test_a_malformed_report_fails_the_whole_batch(self):
        numbers = self.put_records(*"ab" * 6)
        self.start({"BatchSize": 2, **REPORTS})
        for response in (
            report(""),
            report(None),
            {"batchItemFailures": [{"itemId": numbers[5]}]},
            report(numbers[7], "unknown"),
            report(numbers[1]),  # It belongs to an earlier batch.
            {"batchItemFailures": numbers[11]},
        ):
            self.expect("ab").respond(response)
            self.expect("ab").respond()
        self.expect_no_more()

    def test_a_retry_starts_at_the_earliest_reported_record(self):
        numbers = self.put_records(*"abcde")
        destination = self.failure_stream()
        self.start(
            {"MaximumRetryAttempts": 2, "DestinationConfig": destination, **REPORTS}
        )
        self.expect("abcde").respond(report(numbers[3], numbers[1]))
        self.expect("bcde").respond(report(numbers[3]))
        for _ in range(2):
            self.expect("de").respond(report(numbers[3]))
        self.expect_no_more()
        (failure,) = self.failures(1)
        self.assertEqual(failure["requestContext"]["approximateInvokeCount"], 3)
        self.assertEqual(range_of(failure), (numbers[3], numbers[4], 2))

    def test_a_printed_sequence_number_acknowledges_nothing(self):
        (number,) = self.put_records("a")
        first = self.start({}, "--worker-id", "only")
        self.expect("a").throw(f'{number}\n{{"SequenceNumber": "{number}"}}\n')
        self.expect("a")
        self.assertGreater(first.metric("iterator_age_seconds", shard=shard_id(0)), 0)
        first.kill()
        self.assertEqual(first.output("stdout"), "")
        self.assertEqual(first.output().splitlines().count(number), 2)
        self.start({}, "--worker-id", "only")
        self.expect("a").respond()


class ProcessTest(RemoteTest):
    def test_a_process_that_times_out_or_dies_is_replaced(self):
        self.put_records("a")
        self.start({}, "--function-timeout", "2s", "--concurrency", 1)
        slow = self.expect("a").context["pid"]
        killed = self.expect("a").context["pid"]
        self.assertTrue(has_ended(slow))
        os.kill(killed, signal.SIGKILL)
        self.expect("a").respond()
        self.expect_no_more()
        self.assertGreaterEqual(self.worker.metric("errors_total", kind="timeout"), 1)
        self.assertGreaterEqual(self.worker.metric("process_starts_total"), 3)

    def test_a_response_above_six_megabytes_fails_the_batch(self):
        self.put_records("a")
        self.start({})
        self.expect("a").respond("x" * 7 * 2**20)
        self.expect("a").respond("x" * 5 * 2**20)
        self.expect_no_more()
        self.assertEqual(self.worker.metric("errors_total"), 1)
        self.assertEqual(
            self.worker.metric("errors_total", kind="response_too_large"), 1
        )

    def test_a_handler_that_cannot_start_stops_the_worker_with_its_error(self):
        self.put_records("a")
        worker = self.start_worker(
            {"MaximumRetryAttempts": 0}, python_runtime("no_such_module.handler")
        )
        self.assertEqual(worker.process.wait(60), 1)
        self.assertRegex(worker.output(), "cannot start the function.*no_such_module")
        self.start({})
        self.expect("a").respond()

    def test_sigterm_checkpoints_the_invocation_in_flight(self):
        self.put_records("a")
        self.start({})
        call = self.expect("a")
        self.worker.process.send_signal(signal.SIGTERM)
        self.worker.wait_for(
            "the idle shards to be released", lambda: self.worker.metric("shards") <= 1
        )
        call.respond()
        self.assertEqual(self.worker.summary()["ProcessedRecords"], 1)
        self.assertTrue(has_ended(call.context["pid"]))
        self.start({})
        self.expect_no_more()

    def test_sigterm_abandons_an_invocation_after_the_hand_off_timeout(self):
        self.put_records("a")
        self.start({"MaximumRetryAttempts": 0}, "--hand-off-timeout", "1s")
        call = self.expect("a")
        self.assertEqual(self.worker.stop()["DiscardedRecords"], 0)
        self.assertTrue(has_ended(call.context["pid"]))
        self.start({})
        self.expect("a").respond()

    def test_sigterm_to_the_handlers_and_their_worker_is_not_an_attempt(self):
        self.put_records("a")
        self.start({"MaximumRetryAttempts": 0})
        handler = self.expect("a").context["pid"]
        os.kill(handler, signal.SIGTERM)
        self.assertEqual(self.worker.stop()["DiscardedRecords"], 0)
        self.start({})
        self.expect("a").respond()

    def test_the_runtime_api_is_on_loopback_and_handlers_end_with_their_worker(self):
        self.put_records("a")
        self.start({})
        context = self.expect("a").context
        listeners = listening_addresses(int(context["runtimeApi"].split(":")[1]))
        self.assertEqual(listeners, ["127.0.0.1"])
        self.worker.kill()
        wait_for("the handler to end", lambda: has_ended(context["pid"]))


if __name__ == "__main__":
    unittest.main()
