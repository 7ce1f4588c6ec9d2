"""Runs the production profile for 400 days of shifted clocks, on small disks.

It needs root, because each node has an ext4 file system of its own
(docs/internals/testing.md#the-simulation-of-years).
"""

import dataclasses
import os
import pathlib
import shutil
import subprocess
import time
import unittest

import stored_release
from clients import CallError
from processes import wait_for
from production import KEY_ALIAS, SHARDS
from small_disks_case import SmallDisksTestCase, random_text

DAYS = 400
DAY_SECONDS = 86_400
DAYS_BETWEEN_CHECKS = 50
MIB = 2**20
STORE_FILES_MAX = 400
MEMORY_BYTES = 512 * MIB
SECRET = "card 4111"
DORMANT_PUT_DAYS = (0, 90, 200, 373)


@dataclasses.dataclass
class Ledger:
    """What a stream has acknowledged, by day."""

    name: str
    retention_days: int
    is_encrypted: bool = False
    lines: dict = dataclasses.field(default_factory=dict)

    def since(self, first_day):
        days = (day for day in self.lines if day >= first_day)
        return [line for day in days for line in self.lines[day]]

    def unexpired(self, today):
        return self.since(today - self.retention_days + 1)

    def planned_bytes(self, today):
        """By the formula of docs/operate/sizing.md."""
        delay_days = 2 if self.retention_days > 7 else 1
        stored = self.since(today - self.retention_days - delay_days + 1)
        return sum(len(line) + 120 for line in stored)


class AgingTest(SmallDisksTestCase):
    def create(self, ledger, shards):
        retention = f"{ledger.retention_days}d"
        options = "--shards", shards, "--retention", retention, "--wait"
        self.root.text("stream create", ledger.name, *options)
        if ledger.is_encrypted:
            key = "--key-id", KEY_ALIAS, "--wait"
            self.root.text("stream start-stream-encryption", ledger.name, *key)
        return ledger

    def write(self, ledger, count, size):
        mark = SECRET if ledger.is_encrypted else ledger.name
        lines = [f"{mark} {random_text(size)}" for _ in range(count)]
        self.put(ledger.name, lines, self.application)
        ledger.lines.setdefault(self.day, []).extend(lines)

    def pass_day(self):
        stored_release.advance_clock(DAY_SECONDS)
        self.day += 1

        def has_heard_all(node):
            try:
                status = self.root.through(node).rpc("Cluster/GetClusterStatus")
            except CallError:  # The token is from its future.
                return False
            offsets = (one.get("clock_offset_ms", "inf") for one in status["nodes"])
            return all(abs(float(offset_ms)) < 60_000 for offset_ms in offsets)

        wait_for(
            "the nodes to hear each other's new time",
            lambda: all(map(has_heard_all, self.cluster.nodes)),
        )

    def reshard(self, stream):
        listed = self.root.cli("shard list", stream, "--filter", "at-latest")["Shards"]
        shards = [one["ShardId"] for one in listed]
        command = "shard split" if len(shards) == 1 else "shard merge"
        self.root.text(command, stream, *shards, "--wait")

    def replace(self, node):
        node.kill()
        for entry in node.data.iterdir():
            shutil.rmtree(entry) if entry.is_dir() else entry.unlink()
        node.start()
        self.cluster.wait_until_healthy()

    def restart_with_new_certificates(self):
        for node in self.cluster.nodes:
            node.stop()
            for path in self.cluster.certificates.glob(f"{node.name}.*"):
                path.unlink()
            self.cluster.certify(node)
            node.start()
            self.cluster.wait_until_healthy()

    def disturb(self):
        if self.day == 120:
            self.replace(self.cluster.nodes[1])
        elif self.day == 160:
            self.fill_disks("deleted", "365d")
            self.root.text("stream delete", "deleted")
            self.await_space("a deletion")
        elif self.day == 260:
            self.fill_disks("expiring", "1d")
            self.pass_day()
            self.pass_day()
            self.await_space("expiry")
        elif self.day in (300, 380):
            self.restart_with_new_certificates()

    @staticmethod
    def store_of(node):
        """The number of its table files, and their bytes."""
        listing = subprocess.run(
            [
                "find",
                node.data,
                "-ignore_readdir_race",
                "-name",
                "*.sst",
                "-printf",
                "%s\n",
            ],
            capture_output=True,
            check=True,
        )
        sizes = [int(size) for size in listing.stdout.split()]
        return len(sizes), sum(sizes)

    @staticmethod
    def memory_of(node):
        pages = pathlib.Path(f"/proc/{node.process.pid}/statm").read_text().split()[1]
        return int(pages) * os.sysconf("SC_PAGE_SIZE")

    def check(self, ledgers):
        for ledger in ledgers:
            self.assertCountEqual(
                self.stored(ledger.name, self.application), ledger.unexpired(self.day)
            )
        self.assertEqual(self.on_disk([SECRET]), set())
        planned = sum(ledger.planned_bytes(self.day) for ledger in ledgers)
        for node in self.cluster.nodes:

            def is_as_planned(node=node):
                # The lower limit waits for a flush.
                size = self.store_of(node)[1]
                return planned / 2 < size < 1.25 * planned

            what = f"{node.name} to store about the {planned} bytes of the formula"
            wait_for(what, is_as_planned, seconds=180)
            files, size = self.store_of(node)
            memory = self.memory_of(node)
            print(
                f"day {self.day}, {node.name}: {size / MIB:.1f} MiB in {files} files,"
                f" {planned / MIB:.1f} MiB planned, {memory / MIB:.0f} MiB of memory",
                flush=True,
            )
            self.assertLess(files, STORE_FILES_MAX)
            self.assertLess(memory, MEMORY_BYTES)

    def test_records_stay_and_space_returns(self):
        self.day = 0
        self.application = self.user(roles=["produce:*", "consume:*"])
        ledgers = orders, clicks, audit, dormant = (
            self.create(Ledger("orders", 7, is_encrypted=True), SHARDS),
            self.create(Ledger("clicks", 8), 1),
            self.create(Ledger("audit", 365), 1),
            self.create(Ledger("dormant", 365, is_encrypted=True), 1),
        )
        while self.day < DAYS:
            self.write(orders, 200, 5_000)
            self.write(clicks, 20, 50_000)
            self.write(audit, 1, 200)
            if self.day in DORMANT_PUT_DAYS:
                self.write(dormant, 1, 200)
            self.reshard("clicks")
            if self.day % 20 == 0:
                self.back_up()
            self.disturb()
            self.pass_day()
            if self.day % DAYS_BETWEEN_CHECKS == 0:
                self.check(ledgers)

        self.assertTrue(self.root.cli("cluster verify")["Same"])
        self.back_up()
        for ledger in (orders, dormant):
            copy = f"{ledger.name}-copy"
            self.root.text("backup restore", self.place, ledger.name, "--as", copy)
            self.assertCountEqual(self.stored(copy), ledger.unexpired(self.day))


if __name__ == "__main__":
    stored_release.restart_at(time.time() - 60, "unshare", "--mount")
    unittest.main()
