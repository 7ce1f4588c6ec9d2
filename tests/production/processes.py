"""Ports and child processes for tests that run concurrently."""

import ctypes
import os
import random
import resource
import signal
import socket
import subprocess
import sys
import time

PR_SET_PDEATHSIG = 1
CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
# Sanitizer builds wait longer.
SLOWDOWN = int(os.environ.get("TRIREME_SLOWDOWN", "1"))
# A wait pauses this many times as long as its last poll has used a processor.
PAUSE_PER_POLL_COST = 15
_libc = ctypes.CDLL(None)
_reservations = []


def die_with_parent():
    _libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def enter_own_namespaces():
    """The process gets mounts of its own, and a network with only loopback."""
    if _libc.unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
        print("This test is skipped: it needs root, for namespaces and mounts")
        sys.exit(77)
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def free_port():
    """A port that no other test takes while this process lives.

    The reservation is the same as in tests/free_ports.cc.
    """
    while True:
        port = random.SystemRandom().randrange(15000, 32000)
        reservation = socket.socket(socket.AF_UNIX)
        try:
            reservation.bind(f"\0trireme-test-port-{port}")
            with socket.socket() as probe:
                probe.bind(("127.0.0.1", port))
        except OSError:
            reservation.close()
            continue
        _reservations.append(reservation)
        return port


def cpu_seconds():
    """The processor time of this thread and of the child processes that have ended."""
    children = resource.getrusage(resource.RUSAGE_CHILDREN)
    return time.thread_time() + children.ru_utime + children.ru_stime


def wait_for(what, condition, seconds=60):
    """Polls `condition` and returns its first true value.

    It polls less often as the wait grows, and if the condition is expensive, as one
    that starts a process is.
    """
    start, used = time.monotonic(), cpu_seconds()
    while not (value := condition()):
        waited = time.monotonic() - start
        if waited > seconds * SLOWDOWN:
            raise TimeoutError(f"waited {seconds} s for {what}")
        cost = cpu_seconds() - used
        time.sleep(min(max(0.05 + waited / 8, PAUSE_PER_POLL_COST * cost), 1))
        used = cpu_seconds()
    return value
