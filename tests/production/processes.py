"""Ports and child processes for tests that run concurrently."""

import ctypes
import random
import signal
import socket
import time

PR_SET_PDEATHSIG = 1
_libc = ctypes.CDLL(None)
_reservations = []


def die_with_parent():
    _libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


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


def wait_for(what, condition, seconds=60):
    """Polls `condition` and returns its first true value."""
    start = time.monotonic()
    while not (value := condition()):
        waited = time.monotonic() - start
        if waited > seconds:
            raise TimeoutError(f"waited {seconds} s for {what}")
        # Most conditions start a process, so a long wait polls less often.
        time.sleep(min(0.05 + waited / 8, 0.5))
    return value
