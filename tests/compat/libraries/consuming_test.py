"""What every library has through Consume: relays, ends, filters, retries, stalls."""

import json
import shutil
import signal
import subprocess
import unittest

from deployment import allow, policy_of
from drivers import (
    DRIVERS,
    WORKER_ACTIONS,
    DriverTest,
    by_key,
    environment_of,
    lines_in,
    lines_of,
    pairs_in,
    rounds,
)
from processes import die_with_parent, wait_for
from production import arn, decoded, group_arn
from toolchain import PROTOS, TOOLS, TOP


def doubled(pairs):
    return [(key, data + end) for key, data in pairs if data != "drop" for end in "ab"]


class ConsumingCase(DriverTest):
    def put_pairs(self, stream, pairs):
        producer = self.start(self.root, "cpp", "produce", stream)
        producer.stdin.write(lines_of(pairs))
        self.finish(producer)
        return pairs

    @staticmethod
    def rights(stream, *outputs):
        working = allow(*WORKER_ACTIONS, on=[arn(stream), group_arn(stream, "*")])
        return working, *(allow("PutRecords", on=arn(one)) for one in outputs)

    def is_checkpointed(self, stream, group):
        if self.root.attempt("group describe", stream, group).returncode:
            return False
        return all(
            one["State"] == "ENDED" or one["MillisBehind"] == 0
            for one in self.leases(stream, group)
        )


class RelayTest(ConsumingCase):
    def wait_for_outputs(self, stream, pairs):
        wait_for(
            f"the outputs of {len(pairs)} records",
            lambda: set(doubled(pairs)) <= set(self.stored_pairs(stream)),
            seconds=90,
        )

    def test_relays_in_all_languages_write_exactly_once_through_faults(self):
        source, target = self.new_stream("orders"), self.new_stream("invoices")
        user = self.user(*self.rights(source, target))
        words = "relay", source, "billing", target, 3_000
        relays = {name: self.start(user, name, *words) for name in DRIVERS}
        producer = self.start(self.root, "cpp", "produce", source)
        pairs = []

        def feed():
            number = len(pairs)
            fed = [("none", "drop"), *rounds(number, number + 4, ["key"])]
            producer.stdin.write(lines_of(fed))
            producer.stdin.flush()
            pairs.extend(fed)
            return self.total("incoming_records", target)

        def keep_busy():
            before = feed()
            wait_for("further outputs", lambda: feed() > before, seconds=90)

        for shard, name in enumerate(DRIVERS):
            keep_busy()
            relays[name].kill()
            relays[name] = self.start(user, name, *words)
            self.root.text("shard split", (source, target)[shard % 2], shard)
            keep_busy()
        self.stop(relays.pop("cpp"))
        feed()
        self.cluster.nodes[0].kill()
        self.cluster.nodes[0].start()
        self.cluster.wait_until_healthy()
        self.finish(producer)
        self.wait_for_outputs(target, pairs)
        wait_for("the checkpoints", lambda: self.is_checkpointed(source, "billing"))
        self.stop(*relays.values())
        self.assertEqual(by_key(self.stored_pairs(target)), by_key(doubled(pairs)))

    def test_a_denied_output_holds_the_checkpoint_back(self):
        source = self.new_stream("guarded")
        targets = {name: f"guarded-{name}" for name in DRIVERS}
        for target in targets.values():
            self.root.text("stream create", target, "--shards", 2, "--wait")
        user = self.user(*self.rights(source, *targets.values()))

        def start(name):
            with self.file(f"errors-{name}").open("a") as errors:
                words = "relay", source, name, targets[name], 3_000
                return self.start(user, name, *words, errors=errors)

        def grant(*outputs):
            policy = policy_of(*self.rights(source, *outputs))
            self.root.api("Access/PutUser", user_name=user.name, policy=policy)
            for node in self.cluster.nodes:
                self.root.through(node).rpc("Access/ListUsers")

        relays = [start(name) for name in DRIVERS]
        pairs = self.put_pairs(source, rounds(1, 1))
        for target in targets.values():
            self.wait_for_outputs(target, pairs)
        grant()
        pairs += self.put_pairs(source, rounds(2, 2))
        for name, relay in zip(DRIVERS, relays, strict=True):
            errors = self.file(f"errors-{name}")
            wait_for(errors.name, lambda path=errors: "PutRecords" in path.read_text())
            relay.kill()
        grant(*targets.values())
        relays = [start(name) for name in DRIVERS]
        for target in targets.values():
            self.wait_for_outputs(target, pairs)
        self.stop(*relays)
        for target in targets.values():
            self.assertEqual(by_key(self.stored_pairs(target)), by_key(doubled(pairs)))


class ReadingTest(ConsumingCase):
    def run_all(self, user, command, stream, *more, group=None):
        """Returns each driver's output file, once all have ended."""
        files = {name: self.file(f"{name}-{self.id()}") for name in DRIVERS}
        for path in files.values():
            path.write_text("")
        self.finish(
            *(
                self.start(user, name, command, stream, group or name, *more, output=to)
                for name, to in files.items()
            )
        )
        return files

    def test_a_read_ends_after_the_children_and_a_filter_advances_checkpoints(self):
        stream = self.new_stream("finite")
        user = self.user(*self.rights(stream))
        pairs = self.put_pairs(stream, rounds(1, 2))
        self.root.text("stream update-shard-count", stream, "--shards", 96, "--wait")
        pairs += self.put_pairs(stream, rounds(3, 4))
        for name, path in self.run_all(user, "drain", stream, group="-").items():
            self.assertEqual(by_key(pairs_in(path)), by_key(pairs), name)
        for name, path in self.run_all(user, "drain", stream, "go-7").items():
            self.assertEqual(by_key(pairs_in(path)), {"go-7": list("1234")}, name)
        later = self.put_pairs(stream, rounds(5, 5))
        for name, path in self.run_all(user, "drain", stream).items():
            self.assertEqual(by_key(pairs_in(path)), by_key(later), name)

    def test_a_record_that_keeps_failing_becomes_one_dead_letter(self):
        stream, dead = self.new_stream("mixed"), self.new_stream("mixed-dead")
        user = self.user(*self.rights(stream, dead))
        self.put_pairs(stream, [("k", "1"), ("k", "bad", "trace=7"), ("k", "2")])
        for name, path in self.run_all(user, "retry", stream, dead).items():
            self.assertEqual(pairs_in(path), [("k", "1"), ("k", "2")], name)
            self.assertEqual(lines_in(path, "attempt").count(("k", "bad")), 3, name)
        self.run_all(user, "retry", stream, dead)
        (bad,) = self.root.lines("get", stream, "--header", "trace=7")
        letters = self.root.lines("get", dead)
        self.assertEqual(len(letters), len(DRIVERS))
        groups = set()
        for letter in letters:
            headers = {
                one["Name"].removeprefix("trireme-dead-letter-"): decoded(one["Value"])
                for one in letter["Headers"]
            }
            groups.add(headers.pop("group"))
            self.assertIn("bad record", headers.pop("error"))
            origin = {
                "stream": stream,
                "shard": bad["ShardId"],
                "sequence-number": bad["SequenceNumber"],
                "sub-sequence-number": "0",
            }
            self.assertEqual(headers, {"trace": "7", "attempts": "3", **origin})
            self.assertEqual(
                (letter["PartitionKey"], letter["Data"]), ("k", bad["Data"])
            )
        self.assertEqual(groups, set(DRIVERS))

    def test_a_hung_handler_is_reported_and_loses_its_shard(self):
        stream = self.new_stream("hung")
        user = self.user(*self.rights(stream))
        self.put_pairs(stream, [("k", "1"), ("k", "hang"), ("k", "2")])
        for name in DRIVERS:
            with self.file(f"errors-{name}").open("a") as errors:
                self.start(user, name, "hang", stream, name, 2_000, errors=errors)

        def is_reported(name):
            described = self.root.cli("group describe", stream, name)
            workers = described["ConsumerGroupDescription"]["Workers"]
            warned = "no record has been" in self.file(f"errors-{name}").read_text()
            return warned and "StalledShardId" in workers[0]

        for name in DRIVERS:
            wait_for(name, lambda name=name: lines_in(self.file(name), "hanging"))
            wait_for(f"the report of {name}", lambda name=name: is_reported(name))
        self.assertIn("worker_stalled", json.dumps(self.root.cli("cluster status")))
        # The hung workers stay alive, and another one gets the shard.
        files = {name: self.file(f"after-{name}") for name in DRIVERS}
        for name, output in files.items():
            self.start(user, "cpp", "consume", stream, name, 3_000, 0, output=output)
        self.wait_for_pairs([("k", "hang"), ("k", "2")], *files.values())

    def test_the_worker_with_plain_stubs_shares_a_group_with_a_library(self):
        stream = self.new_stream("stubs")
        user, output = self.user(*self.rights(stream)), self.file("output")
        source = TOP / "client/examples/worker.mjs"
        self.assertLess(len(source.read_text().splitlines()), 100)
        (self.directory / "node_modules").symlink_to(TOOLS.parent / "js/node_modules")
        addresses = ",".join(node.address for node in self.cluster.nodes)
        program = shutil.copy(source, self.directory)
        with output.open("a") as appended:
            worker = subprocess.Popen(
                ["node", program, PROTOS, addresses, stream, "g"],
                env=environment_of(user),
                stdout=appended,
                preexec_fn=die_with_parent,
            )
        self.enterContext(worker)
        self.addCleanup(worker.kill)
        pairs = self.put_pairs(stream, rounds(1, 2))
        self.wait_for_pairs(pairs, output)
        other = self.start(user, "go", "consume", stream, "g", 10_000, 0, output=output)
        pairs += self.put_pairs(stream, rounds(3, 4))
        self.wait_for_workers(stream, "g", 2)
        self.stop(other)
        self.root.text("shard split", stream, 0, "--wait")
        self.cluster.nodes[0].kill()
        self.cluster.nodes[0].start()
        pairs += self.put_pairs(stream, rounds(5, 6))
        self.wait_for_pairs(pairs, output)
        self.cluster.wait_until_healthy()
        worker.send_signal(signal.SIGTERM)
        self.assertEqual(worker.wait(60), 0)
        self.assertEqual(by_key(pairs_in(output)), by_key(pairs))
        self.assertTrue(self.is_checkpointed(stream, "g"))


if __name__ == "__main__":
    unittest.main()
