"""A cluster for one test (docs/guides/python.md#test-your-program)."""

import contextlib
import dataclasses
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator

from trireme._errors import Error, UnavailableError

__all__ = ["Cluster", "cluster"]

_ATTEMPTS = 10
_START_SECONDS = 60
_POLL_SECONDS = 0.01
_STARTED = "gRPC clients: "
_PORT_IS_TAKEN = "address already in use"
# If the test is killed, the cluster stops at the end of its input, and this cleans up.
_SCRIPT = 'trap : TERM; directory=$1; shift; "$@"; rm -rf "$directory"'


@dataclasses.dataclass(frozen=True)
class Cluster:
    endpoint: str  # For `trireme.Client`.
    kinesis_url: str  # For AWS clients, which may use any credentials.
    directory: pathlib.Path


def _find_program() -> str:
    name = os.environ.get("TRIREMED")
    if found := shutil.which(name or "triremed"):
        return found
    cause = (
        f"TRIREMED is '{name}', which is no program" if name else "it is not in PATH"
    )
    raise Error(
        "ProgramNotFound",
        f"cannot find triremed: {cause}; install Trireme, or set TRIREMED to the "
        "program's path",
    )


def _free_addresses() -> tuple[str, str]:
    with socket.socket() as first, socket.socket() as second:
        first.bind(("127.0.0.1", 0))
        second.bind(("127.0.0.1", 0))
        return "%s:%d" % first.getsockname(), "%s:%d" % second.getsockname()


@contextlib.contextmanager
def _attempt(program: str) -> Iterator[Cluster | None]:
    """It gives None if another process has taken one of the ports."""
    endpoint, kinesis = _free_addresses()
    with contextlib.ExitStack() as cleanup:
        log = cleanup.enter_context(tempfile.TemporaryFile())
        directory = tempfile.mkdtemp(prefix="trireme-test-")
        command = [program, "--dev", "--temporary", "--data-dir", directory]
        command += "--listen", endpoint, "--kinesis-listen", kinesis
        command += "--operations-listen", "none"
        # A signal to the test's process group must not end the shell.
        process = subprocess.Popen(
            ["/bin/sh", "-c", _SCRIPT, "sh", directory, *command],
            stdin=subprocess.PIPE,
            stdout=log,
            stderr=log,
            start_new_session=True,
        )
        cleanup.enter_context(process)
        cleanup.callback(_stop, process, os.getpid())
        has_started = _await_start(process, log.fileno())
        made = Cluster(endpoint, f"http://{kinesis}", pathlib.Path(directory))
        yield made if has_started else None


def _stop(process: subprocess.Popen[bytes], owner: int) -> None:
    """A forked child of the test would keep the cluster's input open."""
    if os.getpid() == owner and process.poll() is None:
        os.killpg(process.pid, signal.SIGTERM)


def _await_start(process: subprocess.Popen[bytes], log: int) -> bool:
    """Only the log tells whether the port belongs to this cluster."""
    deadline = time.monotonic() + _START_SECONDS
    while True:
        has_ended = process.poll() is not None
        text = os.pread(log, 1 << 20, 0).decode(errors="replace")
        if has_ended and _PORT_IS_TAKEN in text.lower():
            return False
        if has_ended or time.monotonic() >= deadline:
            message = f"triremed has not started, and has logged:\n{text}"
            raise UnavailableError("Unavailable", message)
        if _STARTED in text:
            return True
        time.sleep(_POLL_SECONDS)


@contextlib.contextmanager
def cluster() -> Iterator[Cluster]:
    """Runs an empty cluster on free ports of 127.0.0.1, and then deletes it."""
    program = _find_program()
    for _ in range(_ATTEMPTS):
        with _attempt(program) as started:
            if started:
                yield started
                return
    message = f"triremed has found its ports in use {_ATTEMPTS} times"
    raise UnavailableError("Unavailable", message)
