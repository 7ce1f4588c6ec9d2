"""The checker accepts a correct history, and finds each planted violation."""

import copy
import itertools
import unittest

from checker import HASH_KEYS, Checker, crashes
from history import is_poison

POISON = next(f"p{n}" for n in itertools.count() if is_poison(f"p{n}"))
# The MD5 of "a" is in the lower half of the hash keys, and that of "b" in the upper.
A1, A2, A3, B1 = [10, "a1", 1], [11, "a2", 2], [20, "a3", 3], [30, POISON, 4]
LOG = {"parent": [A1, A2], "low": [A3], "high": [B1]}
HALF = HASH_KEYS // 2
SHARDS = {
    "parent": {"range": [0, HASH_KEYS - 1], "parents": [], "is_closed": True},
    "low": {"range": [0, HALF - 1], "parents": ["parent"], "is_closed": False},
    "high": {"range": [HALF, HASH_KEYS - 1], "parents": ["parent"], "is_closed": False},
}


def with_times(log):
    return {
        shard: [[*record, 1000 + record[0]] for record in records]
        for shard, records in log.items()
    }


def correct_history():
    """Its events by kind. Record N is sent at time N, and acknowledged at N + 0.5."""
    records = [A1, A2, A3, B1]
    events = {
        "sent": [
            {"at": r[0], "once": True, "records": [[r[1], "ab"[r is B1], r[2]]]}
            for r in records
        ]
        + [{"at": 40, "once": False, "records": [["lost", "a", 5]]}],
        "acked": [{"at": r[0] + 0.5, "records": [[r[1], r[0]]]} for r in records],
        "rejected": [],
        "submitted": [{"producer": "p", "ids": ["a1", POISON, "a2", "lost", "a3"]}],
        "stored": [
            {"node": node, "shards": SHARDS, "records": with_times(LOG)}
            for node in ("one", "two")
        ],
        "read": [
            {"at": 31, "reader": reader, "shard": shard, "records": log}
            for reader in ("poller", "subscriber")
            for shard, log in LOG.items()
        ],
        "caught_up": [{"shard": "parent", "after": 10, "asked_at": 11.2, "node": "x"}],
        "reread": [
            {"shard": "parent", "type": kind, "position": position, "records": [A2]}
            for kind, position in (
                ("AT_SEQUENCE_NUMBER", 11),
                ("AFTER_SEQUENCE_NUMBER", 10),
                ("AT_TIMESTAMP", 1011),
            )
        ],
        "processed": [
            {"shard": shard, "program": program, "record": record}
            for shard, program, record in (
                ("parent", 1, A1),
                ("parent", 2, A1),
                ("parent", 2, A2),
                ("low", 3, A3),
                ("high", 4, B1),
            )
        ],
        "received": [
            {"asked_at": 31, "records": records, "is_dead_letter": False},
            {"asked_at": 32, "records": [B1], "is_dead_letter": True},
        ],
        "settled": [{"at": 33, "attempted": [10, 11, 20, 30], "confirmed": [10, 30]}],
        "delivered": [{"records": [*records, A1]}],
        "restored": [
            {
                "what": "copy",
                "backup_began_at": 11.2,
                "records": with_times({"parent": [A1]}),
            }
        ],
        "trim_put": [{"number": number} for number in (1, 2, 3, 4)],
        "trimmed": [{"at": 5, "before_ms": 30}],
        "trim_read": [
            {"asked_at": 4, "after": 1, "is_told": False, "records": [[2, 20]]},
            {"asked_at": 6, "after": 1, "is_told": True, "records": [[3, 30], [4, 40]]},
        ],
        "error": [{"reason": "NoLeader", "call": "c", "node": "x", "text": ""}],
        "health": [{"at": 0, "problems": [], "causes": []}],
        "remaining": [{"problems": []}],
    }
    # No two events share a list.
    return {kind: [copy.deepcopy(e) for e in each] for kind, each in events.items()}


class CheckerTest(unittest.TestCase):
    def setUp(self):
        self.history = correct_history()

    def violations(self):
        return list(
            Checker(
                {"kind": kind, **event}
                for kind, events in self.history.items()
                for event in events
            ).violations()
        )

    def expect(self, promise, words):
        details = [v.detail for v in self.violations() if v.promise == promise]
        self.assertRegex("\n".join(details), words)

    def stored(self, shard, node=0):
        return self.history["stored"][node]["records"][shard]

    def test_a_correct_history_passes(self):
        self.assertEqual(self.violations(), [])

    def test_records_in_flight_that_overtake_each_other(self):
        self.history["submitted"][0]["ids"] = ["a2", "a1", "a3"]
        self.expect("order", "a1 precedes an earlier submission")

    def test_a_lost_record(self):
        self.stored("parent").pop()
        self.expect("durability", "a2 is not stored")

    def test_a_lost_record_whose_producer_was_told_no_number(self):
        self.history["acked"].append({"at": 41, "records": [["lost", None]]})
        self.expect("durability", "lost is not stored")

    def test_a_record_at_another_sequence_number(self):
        self.stored("low")[0][0] = 21
        self.expect("durability", "a3 is not stored at 20")

    def test_a_retry_of_an_exactly_once_put_is_written_again(self):
        self.history["sent"].append(self.history["sent"][2])
        self.stored("low").append([21, "a3", 3, 1021])
        self.expect("copies", "a3 is stored 2x, not 1x")

    def test_a_plain_put_has_a_copy_for_each_attempt_at_most(self):
        self.history["sent"].append(self.history["sent"][-1])
        self.stored("low").extend([n, "lost", 5, 1000 + n] for n in (41, 42))
        self.assertNotIn("copies", [one.promise for one in self.violations()])
        self.history["rejected"].append({"ids": ["lost"]})
        self.expect("copies", "lost is stored 2x, not 1x")

    def test_a_record_that_nobody_sent(self):
        self.stored("low").append([21, "ghost", 0, 1021])
        self.expect("copies", "ghost is stored 1x, not 0x")

    def test_an_altered_record(self):
        self.stored("low")[0][2] = 99
        self.expect("integrity", "a3 is altered")

    def test_a_record_in_the_wrong_shard(self):
        self.stored("low").append(self.stored("high").pop())
        self.expect("placement", "does not belong in low")

    def test_an_arrival_time_that_goes_back(self):
        self.stored("parent")[1][3] = 1
        self.expect("order", "parent goes back")

    def test_a_put_that_overtakes_an_acknowledged_one(self):
        self.history["sent"][0]["at"] = 12
        self.expect("order", "a2 follows a later put")

    def test_a_replica_that_differs(self):
        self.stored("low", node=1).pop()
        self.expect("replicas", "two differs from one")

    def test_a_gap_between_open_shards(self):
        self.history["stored"][0]["shards"]["high"]["range"][0] += 1
        self.expect("lineage", "do not cover")

    def test_a_parent_that_stays_open(self):
        self.history["stored"][0]["shards"]["parent"]["is_closed"] = False
        self.expect("lineage", "parent must be closed")

    def test_a_poller_that_skips_a_record(self):
        del self.history["read"][0]["records"][0]
        self.expect("poller", "a2.* for .*a1")

    def test_a_subscriber_that_gets_a_record_twice(self):
        self.history["read"][3]["records"].append(A2)
        self.expect("subscriber", "a2.* for None")

    def test_readers_that_never_ran(self):
        for kind in ("read", "processed", "received", "settled", "delivered"):
            self.history[kind] = []
        self.assertEqual(
            {one.promise for one in self.violations()},
            {"poller", "subscriber", "group", "queue", "channel"},
        )

    def test_a_stale_read(self):
        self.history["caught_up"][0]["asked_at"] = 11.6
        self.expect("freshness", "did not return .*a2")

    def test_a_reread_from_the_wrong_position(self):
        for event in self.history["reread"]:
            event["records"] = [A1, A2]
        self.expect("reread", "(?s)AT_SEQ.*AFTER_SEQ.*AT_TIME")

    def test_a_group_that_skips_a_record(self):
        del self.history["processed"][:2]
        self.expect("group", "skipped .*a1")

    def test_a_group_that_begins_a_child_too_early(self):
        processed = self.history["processed"]
        processed[2], processed[3] = processed[3], processed[2]
        self.expect("group", "began low before parent")

    def test_a_lease_that_two_workers_hold(self):
        self.history["processed"].append(
            {"shard": "parent", "program": 1, "record": A2}
        )
        self.expect("lease", "two workers")

    def test_readers_that_get_altered_records(self):
        self.history["processed"][0]["record"][2] = 99
        self.history["received"][0]["records"][0][2] = 99
        self.history["delivered"][0]["records"][0][2] = 99
        for reader in ("group", "queue", "channel"):
            self.expect(reader, "99.*not stored")

    def test_a_delivery_after_the_acknowledgement(self):
        self.history["received"][1]["asked_at"] = 34
        self.expect("queue", "after its acknowledgement")

    def test_a_queue_that_forgets_an_abandoned_record(self):
        self.history["settled"][0]["attempted"].remove(11)
        self.expect("queue", "forgotten a2")

    def test_a_missing_dead_letter(self):
        self.history["received"].pop()
        self.expect("queue", "never became a dead letter")

    def test_a_channel_that_skips_a_record(self):
        del self.history["delivered"][0]["records"][1]
        self.expect("channel", "never wrote 11")

    def test_a_backup_without_an_acknowledged_record(self):
        self.history["restored"][0]["backup_began_at"] = 11.6
        self.expect("backup", "lacks .*a2")

    def test_a_backup_with_a_gap(self):
        self.history["restored"][0]["records"] = with_times({"parent": [A2]})
        self.expect("backup", "other records in parent")

    def test_a_backup_with_a_child_but_not_all_of_its_parent(self):
        self.history["restored"][0]["records"] |= with_times({"low": [A3]})
        self.expect("backup", "has low but not all of parent")

    def test_a_stream_that_is_reported_as_missing(self):
        self.history["error"][0]["reason"] = "ResourceNotFoundException"
        self.expect("errors", "c at x")

    def stall_a_put(self, reported_at, problem):
        """A full disk on node 2 delays the put from time 30 until 70."""
        self.history["acked"][-1]["at"] = 70
        self.history["health"].append(
            {"at": reported_at, "problems": [problem], "causes": [["disk_full", 2]]}
        )

    def test_a_stall_whose_cause_is_named_in_time(self):
        self.stall_a_put(59, ["disk_full", 2])
        self.assertEqual(self.violations(), [])

    def test_a_stall_with_a_problem_of_the_wrong_time_node_or_kind(self):
        self.stall_a_put(29, ["disk_full", 2])
        self.stall_a_put(61, ["disk_full", 2])
        self.stall_a_put(40, ["disk_full", 1])
        self.stall_a_put(40, ["node_behind", 2])
        self.expect("health", "stall at 30$")

    def test_a_subscriber_that_stalls_in_a_healthy_cluster(self):
        self.history["read"][-1]["at"] = 61
        self.expect("health", "stall at 30.5")

    def test_a_trimmed_record_that_is_served(self):
        self.history["trim_read"][0]["asked_at"] = 6
        self.expect("trim", "returned 2")

    def test_a_skip_that_is_not_reported(self):
        self.history["trim_read"][1]["is_told"] = False
        self.expect("skips", "over 2")

    def test_a_skip_within_a_page(self):
        self.history["trim_read"][1]["records"] = [[2, 30], [4, 40]]
        self.expect("skips", "over 3")

    def test_a_problem_that_never_clears(self):
        self.history["remaining"][0]["problems"] = [["disk_full", 2]]
        self.expect("health", "disk_full.* remains")

    def test_a_fault_excuses_only_its_own_fatal_error(self):
        fatal, excuses = "[critical] DATA_LOSS", ["DATA_LOSS"]
        self.assertFalse(list(crashes(1, fatal, excuses)))
        self.assertFalse(list(crashes(None, "[error] cannot connect")))
        for ending in (
            (1, ""),
            (None, fatal),
            (0, "", excuses),
            (-11, "", excuses),
            (1, "[critical] INTERNAL", excuses),
            (None, "a.cc:1: CHECK failed: DATA_LOSS", excuses),
            (None, "*** SIGSEGV received"),
            (None, "a.cc:1:2: runtime error: signed integer overflow"),
        ):
            self.assertTrue(list(crashes(*ending)), ending)


if __name__ == "__main__":
    unittest.main()
