"""No producer reports success for lost records, and a slow link loses none."""

import collections
import concurrent.futures
import subprocess
import unittest

from drivers import DRIVERS, DriverTest, by_key, lines_in, lines_of, pairs_in, rounds
from processes import wait_for
from slow_link import SlowLink

DENIED = "AccessDeniedException"
LARGE = "x" * 900_000


class ProducersTest(DriverTest):
    def start_behind_links(self, command, stream, *arguments, **link_settings):
        user = self.allowed(stream, "PutRecords", "ListShards")
        links, processes = {}, {}
        for name in DRIVERS:
            links[name] = SlowLink(self.cluster.nodes, **link_settings)
            self.addCleanup(links[name].close)
            self.addresses = links[name].addresses
            processes[name] = self.start(user, name, command, stream, *arguments)
        self.addresses = ()
        return links, processes

    def upload(self, stream, pairs_of, timeout_ms, **link_settings):
        """Gives each driver a link, and returns the bytes that each has carried."""
        words = "upload", stream, timeout_ms
        links, processes = self.start_behind_links(*words, **link_settings)

        def run(name):
            processes[name].communicate(lines_of(pairs_of(name)), 45)
            return processes[name].returncode

        with concurrent.futures.ThreadPoolExecutor(len(DRIVERS)) as threads:
            codes = dict(zip(DRIVERS, threads.map(run, DRIVERS), strict=True))
        self.assertEqual(codes, dict.fromkeys(DRIVERS, 0))
        pairs = [pair for name in DRIVERS for pair in pairs_of(name)]
        self.assertTrue(by_key(self.stored_pairs(stream)) == by_key(pairs))
        return {name: link.bytes for name, link in links.items()}

    def test_batches_are_compressed_and_all_readers_get_what_was_put(self):
        def large(*names):
            return [(key, data * 9_000) for key, data in rounds(2, 4, *names)]

        stream = self.new_stream("compressed")
        workers = self.start_workers(stream)
        links, producers = self.start_behind_links("produce", stream)
        # Meanwhile, the producers list the shards.
        self.feed(producers, 1, 1)
        count = len(rounds(1, 1))
        wait_for("the first round", lambda: len(self.stored_pairs(stream)) == count)
        for name, process in producers.items():
            process.stdin.write(lines_of(large([name])))
        self.finish(*producers.values())
        for name, link in links.items():
            self.assertLess(link.bytes, len(lines_of(large([name]))) / 4, name)
        self.assert_all_have(stream, rounds(1, 1) + large())
        self.stop(*workers.values())

    def test_each_library_reads_the_headers_of_all_others(self):
        def records(*names):
            many = [f"n{place}={place}" for place in range(100)]
            kinds = [], ["trace=größe", "empty=", "trace=2"], [], ["größe=1"], many
            return [
                (key, data, *kinds[int(data) % len(kinds)])
                for key, data in rounds(1, 10, *names)
            ]

        def by_keys(listed):
            return by_key((key, rest) for key, *rest in listed)

        stream = "headers"
        self.root.text("stream create", stream, "--shards", 2, "--wait")
        workers, producers = self.start_workers(stream), self.start_producers(stream)
        for name, process in producers.items():
            process.stdin.write(lines_of(records([name])))
        self.finish(*producers.values())
        self.wait_for_pairs(records())
        self.stop(*workers.values())
        for name in DRIVERS:
            read = pairs_in(self.file(name))
            self.assertTrue(by_keys(read) == by_keys(records()), name)
        self.assertEqual(by_key(self.stored_pairs(stream)), by_key(rounds(1, 10)))

    def test_a_large_record_and_a_backlog_cross_a_slow_link_once(self):
        """Each of them takes longer than the timeouts, which are scaled down."""

        def pairs_of(name):
            backlog = [(key, data * 1_000) for key, data in rounds(1, 9, [name])]
            return [(f"{name}-0", LARGE), *backlog]

        carried = self.upload(self.new_stream("slow"), pairs_of, 3_000, rate=220_000)
        for name, count in carried.items():
            self.assertAlmostEqual(count, 2_000_000, delta=200_000, msg=name)

    def test_an_upload_that_breaks_after_the_delivery_timeout_is_retried(self):
        stream = self.new_stream("broken")
        link = {"rate": 250_000, "broken_after": 850_000}
        carried = self.upload(stream, lambda one: [(one, LARGE)], 2_500, **link)
        self.assertGreater(min(carried.values()), 1_750_000)

    def test_a_node_that_freezes_during_a_large_request_is_left(self):
        """The request's own time limit would outlast the test."""
        stream = self.new_stream("frozen")
        self.upload(stream, lambda one: [(one, LARGE)], 120_000, silent_after=100_000)

    def test_each_caller_of_a_shared_producer_is_told_of_its_failure_once(self):
        stream = self.new_stream("denied")
        user = self.allowed(stream, "ListShards")
        words, quiet = ("share", stream, 20), subprocess.DEVNULL
        self.finish(*[self.start(user, one, *words, errors=quiet) for one in DRIVERS])
        for name in DRIVERS:
            for flush, result in (("first", DENIED), ("second", "ok")):
                results = collections.Counter(lines_in(self.file(name), flush))
                self.assertEqual(results, {(result,): 20}, name)

    def test_a_go_handler_checkpoints_nothing_that_it_could_not_forward(self):
        source, target = self.new_stream("source"), self.new_stream("target")
        self.put_rounds(source, 1, 1)
        pairs = rounds(1, 1)
        words = "forward", source, target, len(pairs)
        denied = self.user(roles=(f"consume:{source}",))
        self.assertEqual(self.run_driver(denied, "go", *words)[0], 1)
        self.assertEqual(self.run_driver(self.root, "go", *words)[0], 0)
        self.assertEqual(by_key(self.stored_pairs(target)), by_key(pairs))

    def run_driver(self, user, name, *words, pairs=()):
        process = self.start(user, name, *words, errors=subprocess.PIPE)
        errors = process.communicate(lines_of(pairs), 45)[1]
        return process.returncode, errors

    def test_a_careless_program_stores_its_records(self):
        stream, pairs = self.new_stream("careless"), []
        for name, *endings in (
            ("cpp", "return", "exit", "fork", "fork-put"),
            ("go", "client", "signal"),
        ):
            for ending in endings:
                own = rounds(1, 5, [ending])
                words = name, "forget", stream, ending
                self.assertEqual(self.run_driver(self.root, *words, pairs=own)[0], 0)
                pairs += own
        self.assertEqual(by_key(self.stored_pairs(stream)), by_key(pairs))
        self.assertEqual(lines_in(self.file("cpp"), "child"), [("0",), ("1",)])

    def test_a_cpp_program_that_ignores_failures_does_not_exit_with_0(self):
        user, pairs = self.allowed("ignored", "ListShards"), rounds(1, 1, ["k"])
        words = user, "cpp", "forget", "ignored"
        for ending in ("return", "close", "exit"):
            code, errors = self.run_driver(*words, ending, pairs=pairs)
            self.assertEqual(code, 1, ending)
            self.assertRegex(errors, f"100 of the records for .*{DENIED}")
        self.assertEqual(self.run_driver(*words, "abandon", pairs=pairs), (0, ""))
        code, errors = self.run_driver(*words, "exit-with-callback")
        self.assertEqual(code, 1)
        self.assertIn("failed while the program was exiting", errors)


if __name__ == "__main__":
    unittest.main()
