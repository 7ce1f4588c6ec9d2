"""Searching, filtering and skipping records, judged by those that come out."""

import json
import signal
import unittest

from deployment import allow
from processes import wait_for
from production import ProductionTest, arn, covers, decoded, events, group_arn

EVEN = json.dumps({"data": {"order": [0, 2, 4]}})


class SelectingTest(ProductionTest):
    @covers("search")
    def test_a_search_finds_fields_and_text_within_a_time_range(self):
        stream = self.new_stream("searched")
        lines = self.put(stream, events(1_500), flags=["--aggregate"])
        user = self.user(allow("trireme:SearchRecords", "GetRecords", on=arn(stream)))

        def found(*words):
            return [
                decoded(one["Data"]) for one in user.lines("search", stream, *words)
            ]

        self.assertCountEqual(found("CARD 4111"), lines)
        self.assertEqual(found("--field", "order=7"), [lines[7]])
        newest = self.put(stream, ["newest"])
        self.assertEqual(found("--newest-first", "--limit", 1), newest)
        (last,) = user.lines("search", stream, "NEWEST")
        time = last["ApproximateArrivalTimestamp"]
        self.assertEqual(found("--from", time), newest)
        self.assertCountEqual(found("--until", time, "--newest-first"), lines)

    def test_get_selects_user_records_with_the_rights_of_a_plain_get(self):
        stream = self.new_stream("filtered")
        lines = self.put(stream, events(500), flags=["--aggregate"])
        self.root.text("put", stream, "--key", "k", "--data", "x", "--header", "a=1")
        actions = "ListShards", "GetShardIterator", "GetRecords"
        user = self.user(allow(*actions, on=arn(stream)))

        def got(*words):
            return [decoded(one["Data"]) for one in user.lines("get", stream, *words)]

        self.assertCountEqual(got("--filter", EVEN), lines[0:5:2])
        self.assertEqual(got("--key", "other", "--key", "k"), ["x"])
        self.assertEqual(got("--key", "k", "--header", "a=2"), [])
        (last,) = user.lines("get", stream, "--header", "a=1")
        until = "--until", last["ApproximateArrivalTimestamp"]
        self.assertCountEqual(got("--deaggregate", *until), lines)

    @covers("Consumers/Consume")
    def test_the_node_sends_only_the_records_that_match(self):
        stream = self.new_stream("sent")
        lines = self.put(stream, events(500))
        user = self.user(allow("SubscribeToShard", on=arn(stream)))
        wanted = {"stream_name": stream, "filter": {"patterns": [EVEN]}}
        sent, left_out = [], 0
        with user.stream("Consumers/Consume", open=wanted) as call:
            while len(sent) + left_out < len(lines):
                batch = next(call).get("batch", {})
                sent += [decoded(one["data"]) for one in batch.get("user_records", [])]
                left_out += int(batch.get("filtered_count", 0))
            call.send(progress={"number": 1, "leave": True})
            list(call)
        self.assertCountEqual(sent, lines[0:5:2])

    @covers("group skip", "ConsumerGroups/SkipRecord")
    def test_a_running_group_skips_one_record(self):
        stream = self.new_stream("poisoned")
        numbers = self.put_to(stream, "0", "a", "bad", "b", "worse", "c")
        worker = self.user(roles=[f"consume:{stream}"])
        operator = self.user(
            allow("trireme:ResetConsumerGroup", on=group_arn(stream, "g"))
        )
        # It acknowledges records with one byte of data, and exits at any other.
        program = """while read -r line; do
            case $line in *'=="'*) echo "seen $line"; echo "$line" ;; *) exit 1 ;; esac
        done"""
        words = "--group", "g", "--", "sh", "-c", program
        with worker.background("consume", stream, *words) as process:

            def expect(data, number):
                line = process.stdout.readline().removeprefix("seen ")
                self.assertEqual(decoded(json.loads(line)["Data"]), data)
                wait_for(
                    "the checkpoint",
                    lambda: number in json.dumps(self.leases(stream, "g")),
                )

            expect("a", numbers[0])
            self.assertNotEqual(
                worker.attempt("group skip", stream, "g", numbers[1]).returncode, 0
            )
            operator.text("group skip", stream, "g", numbers[1])
            expect("b", numbers[2])
            operator.rpc(
                "ConsumerGroups/SkipRecord",
                stream_name=stream,
                group_name="g",
                sequence_number=numbers[3],
            )
            expect("c", numbers[4])
            process.send_signal(signal.SIGINT)
            self.assertEqual(process.wait(), 0)


if __name__ == "__main__":
    unittest.main()
