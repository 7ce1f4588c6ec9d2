"""Resetting a consumer group, judged by the records that come out."""

import unittest

from clients import CallError
from deployment import allow, deny
from processes import wait_for
from production import (
    LAST_HASH_KEY,
    ProductionTest,
    covers,
    events,
    group_arn,
    shard_id,
)

GROUP = "billing"


def is_serving(client):
    return client.attempt("whoami").returncode == 0


class GroupResetTest(ProductionTest):
    def start(self, name):
        self.stream = self.new_stream(name)
        self.worker = self.user(roles=[f"consume:{name}"])
        self.operator = self.user(
            allow("trireme:ResetConsumerGroup", on=group_arn(name, GROUP))
        )

    def reset(self, *options):
        return self.operator.cli("group reset", self.stream, GROUP, *options)

    def checkpoints(self):
        leases = self.leases(self.stream, GROUP)
        return {one["ShardId"]: one["Checkpoint"] for one in leases}

    def processed(self, count):
        return self.consume(self.worker, self.stream, GROUP, count)

    @covers("ConsumerGroups/ResetConsumerGroupShard")
    def test_one_shard_is_replayed_or_skipped_and_the_others_are_untouched(self):
        self.start("one")
        numbers = self.put_to(self.stream, "0", "a", "b", "c")
        self.put_to(self.stream, LAST_HASH_KEY, "other")
        self.assertCountEqual(self.processed(4), ["a", "b", "c", "other"])
        before = self.checkpoints()

        reset = self.reset("--from", numbers[1])
        self.assertEqual(reset["PreviousCheckpoint"], before[shard_id(0)])
        self.assertEqual(
            self.checkpoints(), {**before, shard_id(0): reset["Checkpoint"]}
        )
        self.assertEqual(self.processed(2), ["b", "c"])
        self.reset("--from", f"after:{numbers[1]}")
        self.assertEqual(self.processed(1), ["c"])

        request = {
            "stream_name": self.stream,
            "group_name": GROUP,
            "shard_id": shard_id(0),
            "starting_position": {"type": "TRIM_HORIZON"},
        }
        self.operator.rpc("ConsumerGroups/ResetConsumerGroupShard", **request)
        self.assertEqual(self.processed(3), ["a", "b", "c"])

        self.put_to(self.stream, "0", "skipped")
        self.reset("--shard", 0, "--from", "latest")
        self.put_to(self.stream, "0", "after the reset")
        self.assertEqual(self.processed(1), ["after the reset"])

        with self.assertRaisesRegex(CallError, "InvalidArgumentException"):
            self.reset("--shard", 1, "--from", numbers[0])
        denied = self.user(allow("trireme:*"), deny("trireme:ResetConsumerGroup"))
        for user in (self.worker, denied):
            with self.assertRaisesRegex(CallError, "^PERMISSION_DENIED"):
                user.rpc("ConsumerGroups/ResetConsumerGroupShard", **request)

    def test_a_group_that_is_reset_to_latest_gets_all_later_records(self):
        self.start("latest")
        self.put(self.stream, ["read"])
        self.assertEqual(self.processed(1), ["read"])
        self.put(self.stream, events(100))
        self.reset("--from", "latest")
        later = self.put(self.stream, events(100, 100))
        self.move_shard(self.stream, 3)
        self.root.text(
            "stream update-shard-count", self.stream, "--shards", 32, "--wait"
        )
        later += self.put(self.stream, events(100, 200))
        self.assertCountEqual(self.processed(len(later)), later)

    def test_a_restarted_node_resets_a_shard_that_moved_while_it_was_down(self):
        self.start("moved")
        numbers = self.put_to(self.stream, "0", "a", "b")
        self.assertEqual(self.processed(2), ["a", "b"])
        node = self.cluster.nodes[2]
        node.kill()
        self.move_shard(self.stream, 0)
        numbers += self.put_to(self.stream, "0", "c", "d")
        node.start()
        self.operator = self.operator.through(node)
        wait_for("the node to serve", lambda: is_serving(self.root.through(node)))

        self.reset("--from", numbers[3])
        self.assertEqual(self.processed(1), ["d"])
        self.reset("--from", numbers[1])
        self.assertEqual(self.processed(3), ["b", "c", "d"])
        self.cluster.wait_until_healthy()

    def test_a_rewound_parent_is_replayed_before_its_children(self):
        self.start("split")
        numbers = self.put_to(self.stream, "0", "parent 1", "parent 2")
        self.root.text("shard split", self.stream, 0, "--wait")
        (in_child,) = self.put_to(self.stream, "0", "child")
        self.assertEqual(self.processed(3), ["parent 1", "parent 2", "child"])

        with self.assertRaisesRegex(CallError, "--include-children"):
            self.reset("--from", numbers[1])
        reset = self.reset("--from", numbers[1], "--include-children")
        self.assertEqual(reset["ChildShardIds"], [shard_id(64), shard_id(65)])
        with self.assertRaisesRegex(CallError, "has not finished the shard's parents"):
            self.reset("--from", in_child)
        self.assertEqual(self.processed(2), ["parent 2", "child"])

        self.reset("--shard", 0, "--from", "trim-horizon", "--include-children")
        self.reset("--shard", 0, "--from", "latest")
        self.assertEqual(self.processed(1), ["child"])

    def test_a_position_can_be_inside_or_after_an_aggregated_record(self):
        self.start("packed")
        lines = events(20)
        options = ("--aggregate", "--key", "k", "--lines", "-")
        self.root.text("put", self.stream, *options, stdin="\n".join(lines))
        self.root.text("put", self.stream, "--key", "k", "--data", "last")
        lines.append("last")
        self.assertEqual(self.processed(len(lines)), lines)
        records = self.root.lines("get", self.stream, "--deaggregate")
        # The producer decides where an aggregate begins and ends.
        second = [one.get("SubSequenceNumber") for one in records].index(1)
        number = records[second]["SequenceNumber"]
        end = second - 1 + sum(one["SequenceNumber"] == number for one in records)
        for position, first in (
            ([number], second - 1),
            ([number, "--sub-sequence", 1], second),
            ([f"after:{number}", "--sub-sequence", 1], second + 1),
            ([f"after:{number}"], end),
        ):
            with self.subTest(position):
                self.reset("--from", *position)
                self.assertEqual(self.processed(len(lines) - first), lines[first:])


if __name__ == "__main__":
    unittest.main()
