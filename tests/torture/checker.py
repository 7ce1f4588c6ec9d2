"""Checks a history against the promises of docs/reference/guarantees.md.

Usage: checker.py HISTORY

The first `stored` event is the stream as it was read at the end. Everything
that producers were told and that readers saw is compared with it.
"""

import bisect
import collections
import hashlib
import itertools
import json
import math
import re
import signal
import sys

from history import is_poison

HASH_KEYS = 2**128
# The clients make only valid calls, on things that exist.
WRONG_ERRORS = (
    "AccessDenied",
    "InvalidArgument",
    "KMSNotFound",
    "ProducerFenced",
    "ResourceNotFound",
    "StaleProducerNumber",
    "Validation",
)
STALL_SECONDS = 30
CRASH = re.compile(r"CHECK failed|\*\*\* SIG|terminate called|Sanitizer|runtime error:")
Violation = collections.namedtuple("Violation", "promise detail")
Sent = collections.namedtuple("Sent", "key checksum at")


def records_in(stored):
    """Drops the arrival times of a `stored` or `restored` event."""
    return {
        shard: [record[:3] for record in records]
        for shard, records in stored["records"].items()
    }


def crashes(code, output, excuses=()):
    """Yields what is wrong with how a node ended, and with what it had logged.

    `code` is None if the test ended the node. `excuses` are parts of the fatal
    errors that an injected fault may cause.
    """
    # SIGHUP ends a process that has only just started.
    if code not in (None, -signal.SIGHUP) and not (code == 1 and excuses):
        yield f"exited with {code}"
    for line in output.splitlines():
        is_excused = any(excuse in line for excuse in excuses)
        if CRASH.search(line) or ("[critical]" in line and not is_excused):
            yield f"logged: {line}"


class Checker:
    def __init__(self, events):
        self.events = collections.defaultdict(list)
        for event in events:
            self.events[event["kind"]].append(event)
        self.final = self.events["stored"][0]
        self.shards = self.final["shards"]
        self.log = {shard: [] for shard in self.shards} | records_in(self.final)
        self.numbers = {
            shard: [record[0] for record in log] for shard, log in self.log.items()
        }
        self.places = collections.defaultdict(list)
        self.shard_of = {}
        for shard, log in self.log.items():
            for number, record_id, _ in log:
                self.places[record_id].append(number)
                self.shard_of[number] = shard
        self.sent = {}
        # Each attempt that was not rejected may have written a copy.
        self.copies_max = collections.Counter()
        for event in self.events["sent"]:
            for record_id, key, checksum in event["records"]:
                self.sent.setdefault(record_id, Sent(key, checksum, event["at"]))
                self.copies_max[record_id] += 1
                if event["once"]:
                    self.copies_max[record_id] = 1
        for event in self.events["rejected"]:
            self.copies_max.subtract(event["ids"])
        # When each stored record was acknowledged, by its sequence number.
        self.acked_at = {}
        for event in self.events["acked"]:
            for record_id, number in event["records"]:
                for place in [number] if number else self.places.get(record_id, []):
                    self.acked_at[place] = event["at"]

    def violations(self, *checks):
        for check in checks or (
            self.check_acknowledged,
            self.check_stored,
            self.check_replicas,
            self.check_lineage,
            self.check_key_order,
            self.check_submission_order,
            self.check_followers,
            self.check_freshness,
            self.check_rereads,
            self.check_group,
            self.check_queue,
            self.check_channel,
            self.check_restores,
            self.check_trims,
            self.check_errors,
            self.check_health,
        ):
            yield from itertools.starmap(Violation, check())

    def is_stored(self, record):
        shard = self.shard_of.get(record[0])
        if shard is None:
            return False
        at = bisect.bisect_left(self.numbers[shard], record[0])
        return self.log[shard][at : at + 1] == [record]

    def check_acknowledged(self):
        for event in self.events["acked"]:
            for record_id, number in event["records"]:
                places = self.places.get(record_id, [])
                if not places or (number and number not in places):
                    yield "durability", f"{record_id} is not stored at {number}"

    def check_stored(self):
        for record_id, places in self.places.items():
            if len(places) > (allowed := self.copies_max[record_id]):
                yield "copies", f"{record_id} is stored {len(places)}x, not {allowed}x"
        for shard, records in self.final["records"].items():
            for before, after in itertools.pairwise(records):
                if before[0] >= after[0] or before[3] > after[3]:
                    yield "order", f"{shard} goes back from {before} to {after}"
            low, high = self.shards[shard]["range"]
            for _, record_id, checksum, _ in records:
                if (sent := self.sent.get(record_id)) is None:
                    continue
                if checksum != sent.checksum:
                    yield "integrity", f"{record_id} is altered"
                digest = hashlib.md5(sent.key.encode()).digest()
                if not low <= int.from_bytes(digest) <= high:
                    yield "placement", f"{record_id} does not belong in {shard}"

    def check_replicas(self):
        for other in self.events["stored"][1:]:
            if other["records"] != self.final["records"]:
                yield "replicas", f"{other['node']} differs from {self.final['node']}"

    def check_lineage(self):
        parents = {one for shard in self.shards.values() for one in shard["parents"]}
        ranges = sorted(
            shard["range"] for name, shard in self.shards.items() if name not in parents
        )
        if [low for low, _ in ranges] + [HASH_KEYS] != [0] + [
            high + 1 for _, high in ranges
        ]:
            yield "lineage", "the open shards do not cover each hash key once"
        for name, shard in self.shards.items():
            if shard["is_closed"] != (name in parents):
                yield "lineage", f"{name} must be closed exactly if it has children"

    def check_key_order(self):
        """Within a key or a shard, a put follows those acknowledged before it began."""
        by_key = collections.defaultdict(list)
        for record_id, places in self.places.items():
            if sent := self.sent.get(record_id):
                for place in places:
                    for scope in ("key", sent.key), ("shard", self.shard_of[place]):
                        by_key[scope].append((place, record_id, sent.at))
        for (scope, _), records in by_key.items():
            latest_send = -math.inf
            for number, record_id, sent_at in sorted(records):
                if self.acked_at.get(number, math.inf) < latest_send:
                    yield "order", f"{record_id} follows a later put of its {scope}"
                latest_send = max(latest_send, sent_at)

    def check_submission_order(self):
        """An ordered producer's records of a key are stored as it submitted them."""
        newest = {}
        for event in self.events["submitted"]:
            for record_id in event["ids"]:
                for number in self.places.get(record_id, []):
                    chain = event["producer"], self.sent[record_id].key
                    if number < newest.get(chain, number):
                        yield "order", f"{record_id} precedes an earlier submission"
                    newest[chain] = number

    def check_followers(self):
        """Pollers and subscribers get each shard exactly as it is stored."""
        read = collections.defaultdict(list)
        for event in self.events["read"]:
            read[event["reader"], event["shard"]] += event["records"]
        for reader in ("poller", "subscriber"):
            for shard, log in self.log.items():
                pairs = itertools.zip_longest(read[reader, shard], log)
                if wrong := next((pair for pair in pairs if pair[0] != pair[1]), None):
                    yield reader, f"it got {wrong[0]} for {wrong[1]} in {shard}"

    def first_acked_from(self, shard):
        """For each place, the earliest acknowledgement of it or of a later one."""
        times = (self.acked_at.get(n, math.inf) for n in reversed(self.numbers[shard]))
        return list(itertools.accumulate(times, min, initial=math.inf))[::-1]

    def check_freshness(self):
        earliest = {shard: self.first_acked_from(shard) for shard in self.log}
        for event in self.events["caught_up"]:
            shard = event["shard"]
            unread = bisect.bisect_right(self.numbers[shard], event["after"])
            if earliest[shard][unread] < event["asked_at"]:
                missed = self.log[shard][unread]
                yield "freshness", f"{event['node']} did not return {missed}"

    def check_rereads(self):
        for event in self.events["reread"]:
            shard, position = event["shard"], event["position"]
            if event["type"] == "AT_TIMESTAMP":
                times = [record[3] for record in self.final["records"].get(shard, [])]
                first = bisect.bisect_left(times, position)
            else:
                after = event["type"] == "AFTER_SEQUENCE_NUMBER"
                first = bisect.bisect_left(self.numbers[shard], position + after)
            records = event["records"]
            if records != self.log[shard][first : first + len(records)]:
                yield "reread", f"{event['type']} {position} gave {records[:3]}"

    def check_group(self):
        done = collections.Counter()  # The length of each shard's processed prefix.
        programs = collections.defaultdict(list)
        for event in self.events["processed"]:
            shard, program, record = event["shard"], event["program"], event["record"]
            if not self.is_stored(record):
                yield "group", f"it processed {record}, which is not stored"
                continue
            place = bisect.bisect_left(self.numbers[shard], record[0])
            if place > done[shard]:
                yield "group", f"it skipped {self.log[shard][done[shard]]}"
            done[shard] = max(done[shard], place + 1)
            if programs[shard][-1:] == [program]:
                continue
            if program in programs[shard]:
                yield "lease", f"two workers processed {shard} at the same time"
            programs[shard].append(program)
            for parent in self.shards[shard]["parents"]:
                if done[parent] < len(self.log[parent]):
                    yield "group", f"it began {shard} before {parent} was finished"
        for shard, log in self.log.items():
            if done[shard] < len(log):
                yield "group", f"it never processed {log[done[shard]]}"

    def check_queue(self):
        settled_at, handled = {}, set()
        for event in self.events["settled"]:
            handled.update(event["attempted"])
            for number in event["confirmed"]:
                settled_at.setdefault(number, event["at"])
        dead = set()
        for event in self.events["received"]:
            for record in event["records"]:
                if not self.is_stored(record):
                    yield "queue", f"it delivered {record}, which is not stored"
                if settled_at.get(record[0], math.inf) < event["asked_at"]:
                    yield "queue", f"it delivered {record} after its acknowledgement"
                if event["is_dead_letter"]:
                    dead.add(record[0])
        for log in self.log.values():
            for number, record_id, _ in log:
                if number not in handled:
                    yield "queue", f"it has forgotten {record_id}"
                elif is_poison(record_id) and number not in dead:
                    yield "queue", f"{record_id} never became a dead letter"

    def check_channel(self):
        delivered = set()
        for event in self.events["delivered"]:
            for record in event["records"]:
                delivered.add(record[0])
                if not self.is_stored(record):
                    yield "channel", f"it wrote {record}, which is not stored"
        for number in self.shard_of.keys() - delivered:
            yield "channel", f"it never wrote {number}"

    def check_restores(self):
        """A restore has a prefix of each shard, and all that preceded its run."""
        earliest = {shard: self.first_acked_from(shard) for shard in self.log}
        for event in self.events["restored"]:
            what, restored = event["what"], records_in(event)
            for shard, log in self.log.items():
                records = restored.get(shard, [])
                if records != log[: len(records)]:
                    yield "backup", f"{what} has other records in {shard}"
                elif earliest[shard][len(records)] < event["backup_began_at"]:
                    yield "backup", f"{what} lacks {log[len(records)]}"
                for parent in self.shards[shard]["parents"] if records else ():
                    if len(restored.get(parent, [])) < len(self.log[parent]):
                        yield "backup", f"{what} has {shard} but not all of {parent}"

    def upgraded_at(self):
        """Older releases report no problems, so the watch begins after an upgrade."""
        return min((e["at"] for e in self.events["health"]), default=-math.inf)

    def check_trims(self):
        """No read returns a trimmed record, or passes over one in silence."""
        numbers = sorted(event["number"] for event in self.events["trim_put"])
        upgraded_at = self.upgraded_at()
        trims = [e for e in self.events["trimmed"] if e["at"] >= upgraded_at]
        for read in self.events["trim_read"]:
            if read["asked_at"] < upgraded_at:
                continue
            earlier = (t["before_ms"] for t in trims if t["at"] < read["asked_at"])
            before_ms = max(earlier, default=0)
            after, is_told = read["after"], read["is_told"]
            for number, arrival_ms in read["records"]:
                if arrival_ms < before_ms:
                    yield "trim", f"a read returned {number}, which was trimmed"
                passed = bisect.bisect_right(numbers, after)
                if passed < bisect.bisect_left(numbers, number) and not is_told:
                    yield "skips", f"a read passed over {numbers[passed]} in silence"
                after, is_told = number, False

    def check_errors(self):
        for event in self.events["error"]:
            if event["reason"].startswith(WRONG_ERRORS):
                yield "errors", f"{event['call']} at {event['node']}: {event['text']}"

    def stalls(self):
        """The times from which a put or the subscriber waited for too long."""
        acked_at = {r[0]: e["at"] for e in self.events["acked"] for r in e["records"]}
        waits = [
            (event["at"], acked_at.get(record[0], -math.inf))
            for event in self.events["sent"]
            for record in event["records"]
        ] + [
            (self.acked_at.get(record[0], math.inf), event["at"])
            for event in self.events["read"]
            if event["reader"] == "subscriber"
            for record in event["records"]
        ]
        watched = self.upgraded_at()
        return sorted({at for at, end in waits if watched <= at < end - STALL_SECONDS})

    def check_health(self):
        named_at = [
            event["at"]
            for event in self.events["health"]
            if any(problem in event["causes"] for problem in event["problems"])
        ]
        for began in self.stalls():
            if not any(began <= at <= began + STALL_SECONDS for at in named_at):
                yield "health", f"no problem names the cause of the stall at {began}"
        for event in self.events["remaining"]:
            for problem in event["problems"]:
                yield "health", f"{problem} remains after the faults"


def describe(violations, each_max=5):
    """Lines for people, with a few examples of each broken promise."""
    by_promise = collections.defaultdict(list)
    for violation in violations:
        by_promise[violation.promise].append(violation.detail)
    return [
        f"{promise} ({len(details)}): {detail}"
        for promise, details in by_promise.items()
        for detail in details[:each_max]
    ]


if __name__ == "__main__":
    with open(sys.argv[1]) as history:
        lines = describe(Checker(map(json.loads, history)).violations())
    print("\n".join(lines) or "no violation")
    sys.exit(bool(lines))
