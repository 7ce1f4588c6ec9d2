"""A node on a machine of its own: a network namespace, a disk and clocks."""

import ctypes
import fcntl
import json
import mmap
import os
import shutil
import signal
import struct
import subprocess
import threading
import time

from checker import crashes
from networks import PEER_PORT, NetworkNode, system

DISK_BYTES = 2 << 30
EXT4_IOC_SHUTDOWN = 0x8004587D
EXT4_GOING_FLAGS_NOLOGFLUSH = 2
CORRUPTION_ERRORS = ("DATA_LOSS", "Corruption")
DISK_ERRORS = ("Input/output error", "Read-only file system")


class Controls(ctypes.Structure):
    """What fault_shim.cc does to the processes that share this file."""

    _fields_ = [
        (name, ctypes.c_int64)
        for name in (
            "jump_ns",
            "drift_ns",
            "sync_delay_ns",
            "syncs_to_fail",
            "suspended_ns",
        )
    ]

    @classmethod
    def open(cls, path):
        with open(path, "a+b") as file:
            file.truncate(ctypes.sizeof(cls))
            return cls.from_buffer(mmap.mmap(file.fileno(), 0))


class Disk:
    """An ext4 file system on a loop device."""

    def __init__(self, path):
        self.path = path
        self.image = path.with_suffix(".image")
        path.mkdir()
        with self.image.open("wb") as image:
            image.truncate(DISK_BYTES)
        system("mkfs.ext4", "-q", "-m", 0, "-b", 4096, self.image)
        self.mount()

    def mount(self):
        # Its journal commits only on request, so more is lost with the power.
        system("mount", "-o", "loop,commit=600", self.image, self.path)

    def cut_power(self):
        """Nothing that is not synced yet will reach the disk."""
        directory = os.open(self.path, os.O_RDONLY)
        flags = struct.pack("I", EXT4_GOING_FLAGS_NOLOGFLUSH)
        fcntl.ioctl(directory, EXT4_IOC_SHUTDOWN, flags)
        os.close(directory)

    def remount(self):
        system("umount", self.path)
        self.mount()

    def fill(self):
        with (self.path / "filler").open("ab") as filler:
            step = DISK_BYTES
            while step >= 4096:
                try:
                    os.posix_fallocate(filler.fileno(), filler.seek(0, 2), step)
                except OSError:
                    step //= 2

    def free(self):
        (self.path / "filler").unlink()

    def discard(self):
        system("umount", self.path)
        self.image.unlink()


class Machine(NetworkNode):
    """Methods that start or end the process do nothing once it is discarded."""

    def __init__(self, cluster, number, serial):
        super().__init__(cluster, number, serial)
        self.name = f"node-{number}-{self.namespace}"
        self.disk = Disk(cluster.directory / self.namespace)
        self.data = self.disk.path / "data"
        self.log = cluster.directory / f"{self.name}.log"
        self.controls_file = cluster.directory / f"{self.namespace}.controls"
        self.controls = Controls.open(self.controls_file)
        self.controls.suspended_ns = cluster.clients_controls.suspended_ns
        self.lock = threading.RLock()
        self.flags = ()
        self.may_exit = False  # Its disk may be corrupt.
        self.exits = 0
        self.causes = set()  # The kinds of problems that name its current faults.
        self.cores = self.log.with_suffix(".cores")
        self.cores.mkdir()
        self.is_discarded = False

    def move(self):
        # The proxy is on this machine, so that its firewall sees the real source.
        self.peer_listen = f"127.0.0.1:{PEER_PORT + 1}"
        self.peer_address, self.proxy = self.cluster.start_proxy(
            PEER_PORT + 1, self.host, PEER_PORT, self.launcher
        )

    def start(self):
        with self.lock:
            if self.is_discarded or self.process:
                return
            path = self.cluster.directory / f"{self.name}.yaml"
            path.write_text(json.dumps(self.configuration()))
            with self.log.open("ab") as log:
                self.log_start = log.tell()
                self.process = subprocess.Popen(
                    self.command(*self.flags),
                    cwd=self.cores,
                    env=self.environment(),
                    stdin=subprocess.DEVNULL,
                    stdout=log,
                    stderr=log,
                )

    def command(self, *flags):
        path = self.cluster.directory / f"{self.name}.yaml"
        return [*self.launcher, self.program, "--config", path, *flags]

    def environment(self):
        return {**os.environ, "FAULT_CONTROLS": str(self.controls_file)}

    def signal(self, number):
        with self.lock:
            if self.process:
                super().signal(number)

    def note_exit(self, code=None, excuses=()):
        self.process = None
        self.causes |= {"node_unreachable", "node_behind", "replica_recovering"}
        excuses += CORRUPTION_ERRORS if self.may_exit else ()
        for crash in crashes(code, self.output(), excuses):
            self.cluster.report(f"{self.name} {crash}")

    def kill(self, excuses=()):
        with self.lock:
            if process := self.process:
                super().kill()
                code = process.returncode
                self.note_exit(None if code == -signal.SIGKILL else code, excuses)

    def stop(self):
        with self.lock:
            if self.process:
                super().stop()
                self.note_exit()

    def pause(self):
        self.causes.add("node_unreachable")
        self.signal(signal.SIGSTOP)

    def fill_disk(self):
        self.causes.add("disk_full")
        self.disk.fill()

    def hang_disk(self, seconds):
        """No sync ends until this returns."""
        self.causes.add("disk_stalled")
        for left in range(seconds, -1, -1):
            self.controls.sync_delay_ns = left * 10**9
            time.sleep(1)

    def lose_power(self):
        with self.lock:
            if self.is_discarded:
                return
            self.signal(signal.SIGSTOP)
            self.disk.cut_power()
            self.kill(DISK_ERRORS)  # A thread may run briefly after SIGSTOP.
            self.disk.remount()

    def stop_for_damage(self):
        self.stop()
        self.may_exit, self.exits = True, 0
        self.causes.add("store_corrupt")

    def wipe(self):
        shutil.rmtree(self.data, ignore_errors=True)
        self.may_exit = False

    def discard(self):
        with self.lock:
            self.kill()
            self.is_discarded = True
            self.proxy.kill()
            self.disk.discard()

    def block(self, other, only_connections=False):
        """Drops the packets from `other`, or only those of connections it made."""
        port = ["-p", "tcp", "--dport", PEER_PORT] if only_connections else []
        rule = ["-A", "INPUT", "-s", other.host, *port, "-j", "DROP"]
        system(*self.launcher, "iptables", *rule)
        for machine in (self, other):
            machine.causes |= {"node_unreachable", "connection_lost"}

    def unblock(self):
        system(*self.launcher, "iptables", "-F", "INPUT")
