"""The objects that delivery streams write, with and without a Lambda handler."""

import base64
import datetime
import gzip
import json
import pathlib
import sys
import time
import unittest
import zoneinfo

from firehose_case import (
    HANDLER,
    HOUR,
    TIME_AND_UUID,
    FirehoseTestCase,
    backup_to,
    concurrently,
    delivery_arn,
    function_arn,
    hints,
    numbered,
    processing,
    processor,
    s3,
    transform,
)
from processes import wait_for
from production import arn

DELIMITER = processor("AppendDelimiterToRecord")
DECOMPRESSION = processor("Decompression", CompressionFormat="GZIP")


def upper(records):
    return [one.upper() for one in records]


class FirehoseDeliveryTest(FirehoseTestCase):
    @classmethod
    def firehose_settings(cls):
        return {"function_timeout_seconds": 3}

    def test_delivery_streams_of_one_stream_have_their_own_buffers(self):
        stream = self.new_stream("buffered")
        self.send_to_stream(stream, [b"too early\n"])
        with concurrently() as start:
            start(self.to_s3, "by-time", stream, **hints(2, megabytes=128))
            start(self.to_s3, "by-size", stream, **hints(900, megabytes=1))
            start(self.to_s3, "patient", stream, **hints(900, megabytes=8))
        records = self.send_to_stream(stream, numbered(10), key="k")
        self.assert_content("by-time", b"".join(records))
        self.assertEqual(self.keys("by-size"), [])

        large = [one.rjust(100_000, b".") for one in numbered(11, 10)]
        records += self.send_to_stream(stream, large, key="k")
        for bucket in ("by-size", "by-time"):
            self.assert_delivered(bucket, records)
        self.assertEqual(self.keys("patient"), [])
        records += self.send_to_stream(stream, numbered(400, 100))
        self.update("patient", **hints(1, megabytes=8))
        self.assert_delivered("patient", records)
        self.assertLess(len(self.keys("patient")), 16, "shards must share objects")

    def test_keys(self):
        zone = "Asia/Kathmandu"
        custom = (
            "y=!{timestamp:yyyy}/!{timestamp:DDD'T'HH.mm}/!{firehose:random-string}-"
        )
        with concurrently() as start:
            start(self.to_s3, "plain")
            start(self.to_s3, "zipped", Prefix="logs-", CompressionFormat="GZIP")
            start(
                self.to_s3,
                "custom",
                Prefix=custom,
                ErrorOutputPrefix="errors/",
                CustomTimeZone=zone,
                CompressionFormat="GZIP",
                FileExtension=".json.gz",
            )
        records = [b'{"a":1}', b'{"a":2}']
        times = [datetime.datetime.now(zoneinfo.ZoneInfo(zone))]
        for name in ("plain", "zipped", "custom"):
            self.send(name, records)
        times.append(datetime.datetime.now(zoneinfo.ZoneInfo(zone)))

        def either(form, zone=None):
            texts = (one.astimezone(zone or one.tzinfo).strftime(form) for one in times)
            return f"({'|'.join(texts)})"

        hour = either("%Y/%m/%d/%H/", datetime.UTC)
        for name, key in (
            ("plain", f"{hour}plain-1-{TIME_AND_UUID}"),
            ("zipped", rf"logs-{hour}zipped-1-{TIME_AND_UUID}\.gz"),
            (
                "custom",
                either("y=%Y/%jT%H.%M/")
                + rf"[-0-9a-f]{{11}}-custom-1-{TIME_AND_UUID}\.json\.gz",
            ),
        ):
            self.assert_content(name, b"".join(records), is_gzip=name != "plain")
            self.assertRegex(*self.keys(name), f"^{key}$")

    def test_error_prefixes(self):
        failing = processing(transform(self.set_program("prefixes")))
        typed = "e/!{timestamp:yyyy}/!{firehose:error-output-type}/"
        cases = {
            "inherited": ({"Prefix": "data/"}, f"data/processing-failed/{HOUR}"),
            "static": ({"ErrorOutputPrefix": "e/"}, f"e/processing-failed/{HOUR}"),
            "typed": (
                {"ErrorOutputPrefix": typed, "CompressionFormat": "GZIP"},
                r"e/\d{4}/processing-failed/",
            ),
        }
        with concurrently() as start:
            for name, (settings, _) in cases.items():
                start(self.to_s3, name, **settings, **failing)
        for name in cases:
            self.send(name, [b"fail now"])
        for name, (_, prefix) in cases.items():
            failed = self.failed(name, 1, prefix="", is_gzip=name == "typed")
            self.assertEqual(list(failed), [b"fail now"])
            self.assertRegex(*self.keys(name), f"^{prefix}{name}-1-{TIME_AND_UUID}")

    def test_decompression_and_the_delimiter_leave_the_backup_unchanged(self):
        steps = processing(
            DECOMPRESSION, transform(self.set_program("steps")), DELIMITER
        )
        self.new_bucket("raw")
        backup = backup_to("raw", Prefix="source/", CompressionFormat="GZIP")
        prefixes = {"Prefix": "ok/", "ErrorOutputPrefix": "e/"}
        with concurrently() as start:
            start(self.to_s3, "steps", **prefixes, **steps, **backup)
            start(self.to_s3, "lines")
        # Processors take effect without the field Enabled.
        self.update("lines", ProcessingConfiguration={"Processors": [DELIMITER]})
        packed = [
            gzip.compress(one) for one in (b"one", b"drop it", b"fail it", b"two")
        ]
        records = self.send("steps", [*packed, b"not gzip", packed[0][:-3]])
        self.send("lines", [b"a", b"", b"b"])
        self.assert_content("steps", b"ONE\nTWO\n", "ok/")
        self.assertCountEqual(
            self.failed("steps", 2, "e/decompression-failed/"), records[-2:]
        )
        self.assertCountEqual(
            self.failed("steps", 1, "e/processing-failed/"), [b"fail it"]
        )
        self.assert_content("raw", b"".join(records), "source/", is_gzip=True)
        self.assert_content("lines", b"a\n\nb\n")

    def test_an_update_starts_the_backup(self):
        name = self.to_s3("later")
        self.assert_delivered(name, self.send(name, numbered(5)))
        backup = s3(self.new_bucket("later-backup"), **hints(900))
        self.update(name, S3BackupMode="Enabled", S3BackupUpdate=backup)
        records = self.send(name, numbered(5, 5))
        self.assert_delivered(name, numbered(10))
        self.assertEqual(self.keys("later-backup"), [])
        with self.rejects("InvalidArgument", "S3BackupMode|[Bb]ackup"):
            self.update(name, S3BackupMode="Disabled")
        self.update(name, S3BackupUpdate=hints(0))
        self.assert_delivered("later-backup", records)
        self.assertEqual(self.names().count(name), 1)

    def test_a_batch_in_flight_takes_no_records_from_a_new_backup(self):
        handler = processing(transform(self.set_program("slow")))
        name = self.to_s3("in-flight", **handler, **hints(0, megabytes=128))
        # They take several reads, so the batch reads on after its first event.
        self.send(name, [b"wait ", *[b"drop ".ljust(800_000)] * 4])
        wait_for("the first event", lambda: self.invocations("slow"))
        backup = s3(self.new_bucket("in-flight-backup"))
        self.update(name, S3BackupMode="Enabled", S3BackupUpdate=backup)
        self.send(name, [b"later"])
        (self.programs / "slow.continue").touch()
        self.assert_content(name, b"WAIT LATER")
        wait_for(
            "the backup", lambda: self.content("in-flight-backup")[-5:] == b"later"
        )

    def test_each_result_of_a_handler(self):
        stream = self.new_stream("results")
        self.set_program("results.live")
        self.to_s3(
            "results",
            stream,
            Prefix="ok/",
            ErrorOutputPrefix="e/",
            **processing(transform("results:live")),
        )
        bad = [b"fail 1", b"omit 2", b"repeat 3"]
        records = [b"first\n", b"drop 0", *bad, b"\xff second\n", b"third\n"]
        began = time.time()
        self.send_to_stream(stream, records, key="k")
        self.assert_content("results", b"FIRST\n\xff SECOND\nTHIRD\n", "ok/")
        failed = self.failed("results", 3, "e/processing-failed/")
        self.assertEqual(
            [failed[one]["errorCode"] for one in bad],
            [
                "Lambda.ProcessingFailedStatus",
                "Lambda.MissingRecordId",
                "Lambda.DuplicatedRecordId",
            ],
        )
        line = failed[bad[0]]
        self.assertEqual(line["lambdaArn"], function_arn("results:live"))
        self.assertEqual(line["attemptsMade"], 1)
        self.assertLessEqual(line["arrivalTimestamp"], line["attemptEndingTimestamp"])

        (invocation,) = self.invocations("results.live")
        event = invocation["event"]
        self.assertEqual(event["deliveryStreamArn"], delivery_arn("results"))
        self.assertEqual(event["sourceKinesisStreamArn"], arn(stream))
        self.assertEqual(event["region"], "us-east-1")
        sent = event["records"]
        self.assertEqual([base64.b64decode(one["data"]) for one in sent], records)
        self.assertAlmostEqual(
            sent[0]["approximateArrivalTimestamp"] / 1000, began, delta=600
        )
        self.assertEqual(
            [one["kinesisRecordMetadata"]["sequenceNumber"] for one in sent],
            [one["SequenceNumber"] for one in self.root.lines("get", stream)],
        )
        wait_for(
            "the count of failed records",
            lambda: self.metric("records_total", "results", outcome="refused") == 3,
        )

    def test_an_event_that_fails_is_retried_and_then_given_up(self):
        retries = {"raise": None, "crash": 1, "invalid": 2, "hang": 0, "flaky": None}
        with concurrently() as start:
            for fault, count in retries.items():
                parameters = {} if count is None else {"NumberOfRetries": count}
                handler = transform(self.set_program(fault), **parameters)
                start(self.to_s3, f"on-{fault}", **processing(handler))
        for fault in retries:
            self.send(f"on-{fault}", [b"innocent\n", f"{fault} now\n".encode()])
        self.assert_content("on-flaky", b"INNOCENT\nFLAKY NOW\n")
        for fault, attempts in (
            ("raise", 4),
            ("crash", 2),
            ("invalid", 3),
            ("hang", 1),
        ):
            with self.subTest(fault):
                name = f"on-{fault}"
                failed = self.failed(name, 2)
                self.assertCountEqual(
                    failed, [b"innocent\n", f"{fault} now\n".encode()]
                )
                self.assertEqual(failed[b"innocent\n"]["attemptsMade"], attempts)
                self.assertEqual(len(self.invocations(fault)), attempts)
                self.send(name, [b"afterwards\n"])
        self.assertIn(
            "as requested", self.failed("on-raise", 2)[b"innocent\n"]["errorMessage"]
        )
        for fault in ("raise", "crash", "invalid", "hang"):
            self.assert_content(f"on-{fault}", b"AFTERWARDS\n", prefix="2")

    def test_a_handler_that_fails_every_record_shows_in_the_status_and_the_log(self):
        script = f"echo loading >&2\nexec {sys.executable} -BIS {HANDLER} /dev/null"
        handler = transform(self.set_program("noisy", script), NumberOfRetries=0)
        name = self.to_s3("rejecting", **processing(handler))
        self.send(name, [b"raise now\n"])
        self.failed(name, 1)
        wait_for("the reason", lambda: "Lambda.FunctionError" in self.failure(name))
        # The handler's message could quote a record.
        self.assertNotIn("as requested", self.failure(name))
        self.assertIn("as requested", self.logs())
        self.assertRegex(self.failure(name), r"^node \d: all records of the last batch")
        self.assertIn("delivery stream rejecting, function noisy: loading", self.logs())
        self.send(name, [b"afterwards\n"])
        wait_for("a clean status", lambda: not self.failure(name))

    def test_events_are_limited_in_size(self):
        handler = transform(self.set_program("sized"), BufferSizeInMBs=0.2)
        name = self.to_s3("sized", **processing(handler))
        records = self.send(name, [one.rjust(50_000, b"x") for one in numbered(20)])
        self.assert_content(name, b"".join(upper(records)))
        sizes = [len(one["event"]["records"]) for one in self.invocations("sized")]
        self.assertEqual(sum(sizes), 20)
        self.assertIn(max(sizes), (3, 4))

    def test_one_shard_has_five_processes(self):
        handler = transform(
            self.set_program("five"), BufferSizeInMBs=0.2, NumberOfRetries=20
        )
        name = self.to_s3("five", **processing(handler))
        records = [b"wait ".ljust(120_000, b"x") + one for one in numbered(12)]
        self.send(name, records)
        wait_for("five calls", lambda: len(self.invocations("five")) >= 5)
        (self.programs / "five.continue").touch()
        self.assert_content(name, b"".join(upper(records)))
        self.assertEqual(len({one["pid"] for one in self.invocations("five")[:5]}), 5)

    def test_failed_records_are_redelivered_after_an_update(self):
        stream = self.new_stream("again")
        steps = processing(DECOMPRESSION, transform(self.set_program("again")))
        name = self.to_s3(
            "again", stream, Prefix="ok/", ErrorOutputPrefix="e/", **steps
        )
        plain, failing = numbered(200), [b"fail " + one for one in numbered(200)]
        self.send_to_stream(stream, [*plain, *map(gzip.compress, failing)])
        self.failed(name, 400, "e/")

        def redeliver():
            done = self.root.attempt("channel redeliver", name)
            result = json.loads(done.stdout)["Redelivery"]
            counts = result["DeliveredRecords"], result["RejectedRecords"]
            return done.returncode, *counts

        self.update(name, **processing(transform("again")))
        self.assertEqual(redeliver(), (5, 200, 200))
        self.assert_delivered(name, upper(plain), "ok/")
        self.update(name, ProcessingConfiguration={"Enabled": False})
        self.assertEqual(redeliver(), (0, 200, 0))
        self.assert_delivered(name, upper(plain) + failing, "ok/")
        self.assertEqual(self.keys(name, "e/"), [])

    def test_records_wait_for_a_handler_that_cannot_start(self):
        program = self.set_program("broken", "echo no module named app >&2; exit 1")
        logging = {"Enabled": True, "LogGroupName": "my-group", "LogStreamName": "s"}
        name = self.to_s3(
            "waiting",
            CloudWatchLoggingOptions=logging,
            **processing(transform(program, NumberOfRetries=0)),
            **backup_to(self.new_bucket("waiting-backup")),
        )
        records = self.send(name, numbered(5))
        wait_for("the reason", lambda: "broken" in self.failure(name))
        (channel,) = self.root.cli("channel describe", name)["Channels"]
        self.assertIn("broken", channel["ChannelStatusReason"])
        self.assertGreater(self.metric("failing", name), 0)
        wait_for("the delay", lambda: self.metric("behind_seconds", name))
        self.assertIn("no module named app", self.logs())
        self.assertIn("my-group", self.logs())
        (self.programs / program).unlink()
        records += self.send(name, numbered(5, 5))
        self.assert_delivered("waiting-backup", records)
        self.assertEqual(self.keys(name), [])

        self.set_program(program)
        self.assert_delivered(name, upper(records))
        wait_for("a clean status", lambda: not self.failure(name))
        wait_for("clean metrics", lambda: not self.metric("failing", name))
        wait_for(
            "the count",
            lambda: self.metric("records_total", name, outcome="delivered") == 10,
        )

    def test_a_failing_backup_is_reported_and_holds_up_nothing(self):
        name = self.to_s3("half", **backup_to("half-backup"))
        records = self.send(name, numbered(5))
        self.assert_delivered(name, records)
        wait_for("the reason", lambda: "half-backup" in self.failure(name))
        self.assertGreater(self.metric("failing", name), 0)
        self.assert_delivered(self.new_bucket("half-backup"), records)
        wait_for("a clean status", lambda: not self.failure(name))

    def test_processes_restart_after_a_change_and_end_with_the_delivery_stream(self):
        name = self.to_s3(
            "restarted", **processing(transform(self.set_program("pids")))
        )
        records, pids = [], []
        for change in (
            lambda: None,
            (self.programs / "pids").touch,
            lambda: self.update(name, **hints(0, megabytes=2)),
        ):
            change()
            records += self.send(name, numbered(1, len(records)))
            self.assert_delivered(name, upper(records))
            pids.append(self.invocations("pids")[-1]["pid"])
        self.assertEqual(len(set(pids)), 3)
        self.remove(name)
        wait_for(
            "the end of the handlers",
            lambda: not any(pathlib.Path(f"/proc/{pid}").exists() for pid in pids),
        )


if __name__ == "__main__":
    unittest.main()
