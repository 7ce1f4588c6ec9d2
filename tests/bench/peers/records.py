"""The data of the records: ASCII text without line breaks, or random bytes."""

import json
import os
import pathlib
import random
import subprocess
from collections.abc import Iterator

from package_records import cut_to_size, generated_events, package_index

KINDS = {
    "packages": "Debian's package index as JSON",
    "source": "the source code of Go's standard library",
    "logs": "generated lines of a web server's access log",
    "events": "the generated JSON events of `trireme bench`; needs cluster_bench",
}
CACHE = pathlib.Path("build/peers/records").resolve()
# No broker's compressor looks back that far.
DISTINCT_BYTES = 16 << 20


def source_code() -> Iterator[bytes]:
    root = subprocess.check_output(["go", "env", "GOROOT"], text=True).strip()
    paths = sorted(pathlib.Path(root, "src").rglob("*.go"))
    random.Random(1).shuffle(paths)
    for path in filter(pathlib.Path.is_file, paths):
        # Larger files are mostly generated tables.
        if path.stat().st_size < 100_000:
            for line in path.read_text(errors="replace").splitlines(keepends=True):
                yield json.dumps(line)[1:-1].encode()


def access_log() -> Iterator[bytes]:
    rng = random.Random(1)
    hosts = [".".join(map(str, rng.randbytes(4))) for _ in range(50_000)]
    words = "api v2 users orders cart items search static img login feed".split()
    paths = ["/".join(rng.sample(words, rng.randint(1, 4))) for _ in range(2_000)]
    agents = [
        f"Mozilla/5.0 ({system}) AppleWebKit/537.36 Chrome/{version}.0 Safari/537.36"
        for version in range(140, 110, -1)
        for system in ("Windows NT 10.0; Win64; x64", "Linux; Android 14", "Macintosh")
    ]

    def popular(values: list[str]) -> str:
        return values[int(len(values) * rng.random() ** 3)]

    millisecond = 0
    while True:
        millisecond += rng.randrange(20)
        minute, rest = divmod(millisecond, 60_000)
        yield (
            f"{popular(hosts)} [2027-01-09T10:{minute % 60:02}:{rest / 1e3:06.3f}Z] "
            f'"{rng.choice(("GET", "GET", "GET", "POST"))} /{popular(paths)}/'
            f'{rng.randrange(10**6)} HTTP/2" {popular(["200", "200", "304", "404"])} '
            f'{int(rng.lognormvariate(8, 1.5))} "{popular(agents)}" '
            f"trace={rng.randbytes(16).hex()} took={rng.expovariate(25):.3f} "
        ).encode()


def generate(kind: str, size: int, programs: pathlib.Path) -> bytes:
    if kind == "random":
        return random.Random(1).randbytes(DISTINCT_BYTES // size * size)
    if kind == "packages":
        return b"".join(cut_to_size(package_index(), size))
    if kind == "events":
        return generated_events(size, programs)
    records = cut_to_size({"source": source_code, "logs": access_log}[kind](), size)
    return b"".join(next(records) for _ in range(DISTINCT_BYTES // size))


def records_file(kind: str, size: int, programs: pathlib.Path) -> pathlib.Path:
    """A file of records of that size, one after the other."""
    path = CACHE / f"{kind}-{size}"
    if not path.exists():
        CACHE.mkdir(exist_ok=True)
        partial = path.with_suffix(f".{os.getpid()}")
        partial.write_bytes(generate(kind, size, programs))
        partial.rename(path)
    return path
