"""A cluster whose disks are already full gets a tier.

Run it as root, with `unshare --mount`.
"""

import json
import unittest

import disks
from processes import wait_for
from production import events
from small_disks_case import SmallDisksTestCase


class FullTierTest(SmallDisksTestCase):
    def errors(self):
        done = self.root.attempt("cluster status")
        nodes = json.loads(done.stdout or "{}").get("Nodes", [])
        return [(node["Tier"] or {}).get("Error") for node in nodes]

    def test_the_tier_frees_the_disks(self):
        stream = self.new_stream("orders")
        self.root.text("stream update-retention", stream, "--retention", "365d")
        user = self.user(roles=[f"produce:{stream}", f"consume:{stream}"])
        lines = self.put(stream, events(500), user)
        self.fill_disks("large", "365d")
        large = self.root.text("get", "large", "--format", "%S\\n")

        tier, nodes = self.cluster.directory / "tier", self.cluster.nodes
        self.cluster.settings.update(tier=str(tier), local_retention="1s")
        for node in nodes:
            node.stop()
            node.start()
        wait_for("no store", lambda: sum(map(bool, self.errors())) == len(nodes))
        with disks.full(*(node.data for node in nodes)):
            tier.mkdir()
            wait_for(
                "each node to report its claim",
                lambda: str(self.errors()).count("TIER_CLAIM") == len(nodes),
            )
        self.await_space("the start of the uploads")
        wait_for("no errors", lambda: self.errors() == [""] * len(nodes))

        lines += self.put(stream, events(500, len(lines)), user)
        for node in nodes:
            self.assertCountEqual(self.stored(stream, user.through(node)), lines)
        self.assertEqual(self.root.text("get", "large", "--format", "%S\\n"), large)
        for name in (stream, "large", "probe"):
            self.delete(name)
        wait_for("no objects", lambda: not list(tier.glob("*/group-*/stream-*/*")))


if __name__ == "__main__":
    unittest.main()
