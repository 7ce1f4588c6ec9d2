"""Real records for the benchmarks: Debian's package index as JSON.

As a program, it writes json-1024 and json-100 into the given directory, in the
form of `cluster_bench --write-samples`.
"""

import json
import pathlib
import subprocess
import sys
from collections.abc import Iterator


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


def cut_to_size(packages: list[bytes], size: int) -> Iterator[bytes]:
    """Each record begins with a package, and no text occurs in two records."""
    record = b""
    for package in packages:
        record += package
        if len(record) >= size:
            yield record[:size]
            record = b""


def main() -> None:
    packages = package_index()
    for size in (1024, 100):
        records = b"".join(cut_to_size(packages, size))
        pathlib.Path(sys.argv[1], f"json-{size}").write_bytes(records)


if __name__ == "__main__":
    main()
