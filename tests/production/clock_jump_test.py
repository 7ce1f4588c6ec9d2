"""Every clock jumps, as on one machine that runs all nodes."""

import os
import time
import unittest

import stored_release
from processes import wait_for
from production import ProductionTest

DAY = 24 * 3_600
DELAY = "trireme_expiry_delay_seconds"


class ClockJumpTest(ProductionTest):
    def setUp(self):
        self.cluster = self.new_cluster()
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        super().setUp()
        self.stream = self.new_stream("fresh")
        self.lines = self.put(self.stream, [os.urandom(500).hex() for _ in range(500)])

    @classmethod
    def setUpClass(cls):
        """Each test has a cluster of its own, because it changes the time."""

    def delays(self):
        return [self.root.through(n).metrics()[DELAY] for n in self.cluster.nodes]

    def pass_time(self, seconds):
        stored_release.advance_clock(seconds)
        self.cluster.wait_until_healthy()

    def restart_after(self, seconds):
        for node in self.cluster.nodes:
            wait_for(f"{node.name} to save its time", (node.data / "TIME").exists)
            node.kill()
        stored_release.set_clock_forward(seconds)
        self.cluster.start()

    def assert_all_records_remain(self):
        for node in self.cluster.nodes:
            stored = self.stored(self.stream, self.root.through(node))
            self.assertCountEqual(stored, self.lines)

    def await_free_space(self):
        for node in self.cluster.nodes:
            listed = self.root.through(node).cli
            wait_for(
                f"{node.name} to free the space",
                lambda cli=listed: (
                    cli("stream list")["StreamSummaries"][0].get("DiskBytes") == 0
                ),
            )
        self.assertEqual(self.stored(self.stream), [])

    def test_records_expire_by_the_elapsed_time_after_a_jump(self):
        stored_release.set_clock_forward(2 * DAY)
        for node in self.cluster.nodes:
            status = self.root.through(node).attempt
            wait_for(
                f"{node.name} to report the clocks",
                lambda call=status: "clock_skew" in call("cluster status").stdout,
            )
        self.assert_all_records_remain()
        self.lines += self.put(self.stream, ["during the jump"])

        self.pass_time(600)
        wait_for("the cluster's time to follow", lambda: min(self.delays()) > DAY)
        self.restart_after(0)
        self.pass_time(3_600)
        self.root.text("stream update-retention", self.stream, "--retention", "25h")
        self.settled(self.stream)
        self.assert_all_records_remain()

        self.pass_time(DAY + 600)
        self.await_free_space()
        self.assertEqual(self.delays(), [0] * 3)

    def test_downtime_counts_only_after_the_clocks_have_stood_by_it(self):
        self.restart_after(3 * DAY)
        self.assertGreater(min(self.delays()), 2 * DAY)
        self.assert_all_records_remain()
        self.pass_time(300)
        self.await_free_space()


if __name__ == "__main__":
    stored_release.restart_at(time.time() - 60)
    unittest.main()
