"""The programs of client/examples, and the commands in the Compose file."""

import contextlib
import json
import pathlib
import re
import sqlite3
import subprocess
import unittest

from load_case import LoadTestCase
from processes import SLOWDOWN, wait_for

COMPOSE = pathlib.Path(__file__).resolve().parents[2] / "deploy/docker-compose.yml"


class ExamplesTest(LoadTestCase):
    """The cluster has no TLS and no authentication, like that of the Compose file."""

    settings = dict.fromkeys(("tls", "peer_tls", "access_keys"))
    shares_cluster = False

    @contextlib.contextmanager
    def running(self, program, *arguments):
        endpoints = ",".join(node.address for node in self.nodes)
        words = self.cluster.bin / program, "--endpoint", endpoints, *arguments
        with self.root.spawn(words, stderr=subprocess.STDOUT) as process:
            yield
            output = process.communicate(timeout=100 * SLOWDOWN)[0]
        self.assertEqual(process.returncode, 0, output)
        self.assertIn("\ncheck passed: ", output)

    def test_ad_conversion_puts_the_ratio_of_each_minute_and_ad(self):
        # Several windows have a part of each minute's clicks.
        options = "--window 1 --minutes 6 --ads 4 --clicks 200 --minute-takes 0.5"
        with self.running("ad_conversion", *options.split()):
            pass
        results = list(map(json.loads, self.stored("conversions")))
        for one in results:
            # The orders for every 20 clicks (ad_traffic.cc).
            rate = 1 + int(one["ad"][-1]) + one["minute"] % 4
            self.assertEqual(one["clicks"], 200 * (1 + one["minute"] % 3))
            self.assertEqual(one["orders"] * 20, one["clicks"] * rate)
            self.assertAlmostEqual(one["ratio"], rate / 20, places=15)
        self.assertEqual(len({(one["minute"], one["ad"]) for one in results}), 6 * 4)

    def enrich_orders(self, rate, meanwhile):
        path = self.cluster.directory / "items.db"

        def select(columns, condition="1"):
            with contextlib.closing(
                sqlite3.connect(f"file:{path}?mode=ro", uri=True)
            ) as db:
                return db.execute(
                    f"SELECT {columns} FROM order_items WHERE {condition}"
                ).fetchone()

        def has_begun():
            with contextlib.suppress(sqlite3.OperationalError):
                return select("COUNT(*)")[0] >= 1_000

        with self.running(
            "order_enrichment", "--items", 10_000, "--rate", rate, "--database", path
        ):
            wait_for("the first items", has_begun)
            meanwhile()
        counts = select("COUNT(*), COUNT(DISTINCT item), MAX(item)")
        self.assertEqual(counts, (10_000, 10_000, 9_999))
        enriched = "customer LIKE 'customer-%' AND product LIKE 'Product %'"
        enriched += " AND amount_cents > 0"
        self.assertEqual(select("COUNT(*)", enriched), (10_000,))

    def test_order_enrichment_writes_each_item_once(self):
        self.enrich_orders(0, lambda: None)

    def test_order_enrichment_writes_each_item_once_while_a_node_dies(self):
        self.enrich_orders(2_000, self.nodes[1].kill)

    def test_the_commands_of_the_compose_file_run(self):
        text = COMPOSE.read_text().replace("\\\n#", "")
        commands = re.findall(r"(?m)^#   .*?\btrireme ([^#\n]*)", text)
        self.assertGreaterEqual(len(commands), 2)
        for command in commands:
            self.expect(0, "", command)


if __name__ == "__main__":
    unittest.main()
