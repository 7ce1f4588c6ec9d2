"""Random faults under a checked load, for TRIREME_MINUTES (10 by default).

TRIREME_SEED repeats the faults of a run, but not their timing.
"""

import os
import random
import signal
import time
import unittest

from load_case import LoadTestCase


class SoakTest(LoadTestCase):
    def inject(self, dice):
        one, other, third = dice.sample(self.nodes, 3)
        steps = dice.choice(
            [
                [one.kill],
                [one.kill, one.wipe],
                [one.stop],
                [one.kill, other.kill],
                [one.kill, other.kill, third.kill],
                [lambda: one.signal(signal.SIGSTOP)],
                [lambda: one.signal(signal.SIGSTOP), other.kill],
            ]
        )
        for step in steps:
            step()
            self.load.hurry(1)
            time.sleep(dice.choice([0, dice.random()]))
        if other.process:
            self.load.expect_progress()
        if one.process:
            one.signal(signal.SIGCONT)
        self.restart(*(node for node in self.nodes if not node.process))
        self.load.expect_progress()

    def test_nothing_is_lost(self):
        seed = int(os.environ.get("TRIREME_SEED", random.randrange(10**9)))
        print(f"seed {seed}", flush=True)
        dice = random.Random(seed)
        end = time.monotonic() + 60 * float(os.environ.get("TRIREME_MINUTES", 10))
        while time.monotonic() < end:
            with self.start_load() as load:
                load.subscribe(*self.nodes)
                for _ in range(5):
                    self.inject(dice)
                self.check()
            print(
                f"{self.stream} has {load.acked.total()} acknowledged puts", flush=True
            )
            self.root.text("stream delete", self.stream)
            self.doCleanups()


if __name__ == "__main__":
    unittest.main()
