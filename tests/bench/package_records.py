"""Records for the benchmarks: Debian's package index as JSON, or generated events."""

import json
import pathlib
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator


def package_index() -> list[bytes]:
    """The packages that this system knows, each as a JSON object."""
    index = subprocess.check_output(["apt-cache", "dumpavail"], text=True)
    packages = [
        dict(line.split(": ", 1) for line in paragraph.splitlines() if ": " in line)
        for paragraph in index.split("\n\n")
        if paragraph.strip()
    ]
    if len(packages) < 20_000:
        sys.exit(f"apt knows only {len(packages)} packages; run `apt-get update`")
    return [json.dumps(package, separators=(",", ":")).encode() for package in packages]


def cut_to_size(texts: Iterable[bytes], size: int) -> Iterator[bytes]:
    """Each record begins with one of the texts, and no text occurs in two records."""
    record = b""
    for text in texts:
        record += text
        if len(record) >= size:
            yield record[:size]
            record = b""


def generated_events(size: int, programs: str | pathlib.Path) -> bytes:
    """The events of `trireme bench`, of 100 or 1,024 bytes, one after the other."""
    with tempfile.TemporaryDirectory() as directory:
        options = "--write-samples", "--bin", programs, "--directory", directory
        subprocess.run([f"{programs}/cluster_bench", *options], check=True)
        return pathlib.Path(directory, f"json-{size}").read_bytes()
