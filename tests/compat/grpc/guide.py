"""The Python files in docs/guides/grpc.md, as they stand."""

import re
import sys
import unittest

from production import shard_id
from programs import ProgramTest, by_key, lines_of, pairs_in, rounds
from toolchain import TOP, generate_python, python_path

FILE = re.compile(r"^```python\n(# (\w+\.py).*?)^```$", re.DOTALL | re.MULTILINE)


class GuideTest(ProgramTest):
    def setUp(self):
        super().setUp()
        generate_python(self.directory)
        self.variables = {"PYTHONPATH": python_path(self.directory)}
        for code, name in FILE.findall((TOP / "docs/guides/grpc.md").read_text()):
            self.file(name).write_text(code)

    def command(self, program):
        return [sys.executable, self.directory / f"{program}.py"]

    def test_the_programs_survive_a_split_and_the_loss_of_a_node(self):
        stream = self.new_stream("orders")
        user = self.user(roles=(f"produce:{stream}", f"consume:{stream}"))
        read, pushed, worked = map(self.file, "abc")
        subscribe = self.start(user, "subscribe", stream, shard_id(0), output=pushed)
        first = self.start(user, "worker", stream, "billing", output=worked)
        self.put_pairs(user, stream, rounds(1, 1))
        self.wait_for_pairs(rounds(1, 1), worked)
        second = self.start(user, "worker", stream, "billing", output=worked)
        self.wait_for_workers(stream, 2)
        self.assertCountEqual(pairs_in(worked), rounds(1, 1))

        with self.first_node_killed():
            self.put_pairs(user, stream, rounds(2, 2))
            self.root.text("shard split", stream, 0, "--wait")
            first.terminate()
            self.put_pairs(user, stream, rounds(3, 3))
            self.finish(first)
            self.finish(self.start(user, "read", stream, output=read))
            self.wait_for_pairs(rounds(1, 3), worked)
        expected = by_key(rounds(1, 3))
        self.assertEqual(by_key(pairs_in(read)), expected)
        self.assertEqual(by_key(dict.fromkeys(pairs_in(worked))), expected)
        self.finish(subscribe)
        keys = {key for key, _ in pairs_in(pushed)}
        self.assertTrue(keys)
        self.assertEqual(by_key(pairs_in(pushed)), dict.fromkeys(keys, ["1", "2"]))

        second.terminate()
        self.finish(second)
        self.root.text("group reset", stream, "billing", "--from", "latest")
        latest = self.file("d")
        self.start(user, "worker", stream, "billing", output=latest)
        self.put_pairs(user, stream, rounds(4, 4)[:10])
        self.wait_for_pairs(rounds(4, 4)[:10], latest)
        self.assertCountEqual(pairs_in(latest), rounds(4, 4)[:10])

    def test_batches_are_written_once(self):
        stream = self.new_stream("batches")
        user = self.user(roles=(f"produce:{stream}", f"consume:{stream}"))
        put, read = map(self.file, "ab")
        process = self.start(user, "put_batch", stream, output=put)
        self.finish(process, lines_of(rounds(1, 3)))
        self.finish(self.start(user, "read", stream, output=read))
        self.assertCountEqual(pairs_in(read), rounds(1, 3))


if __name__ == "__main__":
    unittest.main()
