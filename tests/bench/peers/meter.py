"""Measures time, CPU and disk traffic from outside, alike for all programs."""

import contextlib
import mmap
import os
import pathlib
import resource
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

Figures = dict[str, float]

IDLE_INTERVAL_SECONDS = 0.1
IDLE_WAIT_SECONDS_MAX = 3
# The numbers of writers and the sizes of their writes.
DISK_PATTERNS = ((3, 1 << 20), (6, 4 << 20))
DISK_BYTES = 768 << 20


def cpu_seconds(*pids: int) -> float:
    # This is the clock of clock_getcpuclockid, which is finer than /proc's ticks.
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)


def ended_children_cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def disk_bytes(pids: list[int], field: str) -> int:
    texts = (pathlib.Path(f"/proc/{pid}/io").read_text() for pid in pids)
    return sum(int(text.split(f"\n{field}:")[1].split()[0]) for text in texts)


def machine_busy_seconds() -> float:
    """It includes the time that the host has taken from a virtual machine."""
    ticks = list(map(int, pathlib.Path("/proc/stat").read_text().split()[1:9]))
    return (sum(ticks) - ticks[3] - ticks[4]) / os.sysconf("SC_CLK_TCK")


def await_idle(pids: list[int], idle_cores: float) -> float:
    """Returns the processes' CPU seconds, without those of the idle interval."""
    deadline = time.monotonic() + IDLE_WAIT_SECONDS_MAX
    while True:
        before = cpu_seconds(*pids)
        time.sleep(IDLE_INTERVAL_SECONDS)
        share = (cpu_seconds(*pids) - before) / IDLE_INTERVAL_SECONDS
        if share < idle_cores or time.monotonic() > deadline:
            return before


@contextlib.contextmanager
def measured(
    brokers: list[int], idle_cores: float, client_cpu: Callable[[], float], records: int
) -> Iterator[Figures]:
    """The figures are complete when the block has ended."""

    def counters() -> tuple[float, ...]:
        disk = (disk_bytes(brokers, field) for field in ("read_bytes", "write_bytes"))
        return cpu_seconds(*brokers), client_cpu(), machine_busy_seconds(), *disk

    os.sync()
    await_idle(brokers, idle_cores)
    figures: Figures = {}
    before, start = counters(), time.perf_counter()
    yield figures
    seconds = time.perf_counter() - start
    cpu, client, busy, read, written = (
        new - old for old, new in zip(before, counters(), strict=True)
    )
    figures.update(
        seconds=seconds,
        rate=records / seconds,
        brokers_us=cpu * 1e6 / records,
        until_idle_us=(await_idle(brokers, idle_cores) - before[0]) * 1e6 / records,
        client_us=client * 1e6 / records,
        read_mb_s=read / 1e6 / seconds,
        written_mb_s=written / 1e6 / seconds,
        other_cpu_percent=max(0, busy - cpu - client) * 100 / seconds / os.cpu_count(),
    )


def drop_from_page_cache(directory: pathlib.Path) -> None:
    os.sync()
    for path in directory.rglob("*"):
        with contextlib.suppress(FileNotFoundError, IsADirectoryError):
            with path.open("rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def disk_mb_per_second(directory: pathlib.Path, scale: float) -> float:
    """The best throughput of direct, synced writes to preallocated files."""

    def write(path: pathlib.Path, block: mmap.mmap, count: int) -> int:
        flags = os.O_WRONLY | os.O_CREAT | os.O_DIRECT | os.O_DSYNC
        with open(os.open(path, flags), "wb", buffering=0) as file:
            os.posix_fallocate(file.fileno(), 0, count * len(block))
            return sum(file.write(block) for _ in range(count))

    rates = []
    for writers, size in DISK_PATTERNS:
        block = mmap.mmap(-1, size)  # Direct I/O needs aligned memory.
        block.write(os.urandom(size))
        count = max(1, int(DISK_BYTES * scale / writers / size))
        paths = [directory / f"disk-{number}" for number in range(writers)]
        os.sync()
        start = time.perf_counter()
        with ThreadPoolExecutor(writers) as threads:
            writes = [threads.submit(write, path, block, count) for path in paths]
        seconds = time.perf_counter() - start
        rates.append(sum(one.result() for one in writes) / 1e6 / seconds)
        for path in paths:
            path.unlink()
    return max(rates)
