#!/usr/bin/python3
"""Runs clang-tidy on source files and headers, and remembers which were clean.

Usage: lint_units.py BUILD_DIRECTORY FILE...

The files of a CMake target form one unit. A unit is not checked again until one of
its files, a header that they include, its flags, the checks or the installed
libraries change. TRIREME_LINT_ALL=1 checks every unit regardless. clang-tidy
reports findings only in the given files.

Most of its time goes into headers and templates that many units share, so it reads
the files of several units as one batch. Files that define the same name go into
different batches. If a batch does not compile anyway, its units are checked singly.
"""

import collections
import concurrent.futures
import dataclasses
import functools
import hashlib
import itertools
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import time

ONLY_GCC_KNOWS = re.compile(r" (--param=ggc-|-fpch-|-Wno-maybe-|-Wno-subobject-)\S*")
INCLUDE = re.compile(rb'^\s*#\s*include\s*["<]([^">]+)[">]', re.MULTILINE)
NAMESPACE = re.compile(r"^namespace ([\w:]+) {", re.MULTILINE)
# The name of a type, a constant or a function, where an unindented line defines it.
NAME = re.compile(
    r"^\w[^=(\n]*? (main|k?[A-Z]\w*)(?:[(\[{]| [={:]| final)", re.MULTILINE
)
USING = re.compile(r"^using [\w:]+::(\w+);", re.MULTILINE)
# Directories whose units share most of their headers with those of another.
BATCHED_WITH = {"proto": "storage", "replication": "storage"}
# A macro that changes the meaning of our headers must not spread to other units.
SWITCH = re.compile(r"-DTRIREME_\w+ ")
BATCH_BYTES_OF_MEMORY = 4 << 30
ROOT = pathlib.Path(__file__).resolve().parents[2]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME", "~/.cache")).expanduser()
CLEAN_UNITS = CACHE / "trireme" / "lint"
UNUSED_SECONDS_MAX = 30 * 24 * 3600
# From version 22 on, it skips system headers, which took most of its time.
CLANG_TIDY = [
    "env",
    "GLIBC_TUNABLES=glibc.malloc.hugetlb=1",
    "clang-tidy-22",
    "--quiet",
    "--config-file=.clang-tidy",
    "--warnings-as-errors=*",
]


@dataclasses.dataclass(eq=False)
class Unit:
    key: str
    flags: str
    paths: list


@dataclasses.dataclass(eq=False)
class Batch:
    units: list = dataclasses.field(default_factory=list)
    paths: list = dataclasses.field(default_factory=list)
    reached: set = dataclasses.field(default_factory=set)


def gather(build, files):
    """Returns the flags and the files of each unit."""
    units = {}
    homes = {}  # For each file, the unit that it or a file that includes it is in.
    for entry in json.loads((build / "compile_commands.json").read_text()):
        flags, output = entry["command"].split(" -o ")
        key = output.split(".dir/")[0], ONLY_GCC_KNOWS.sub("", flags)
        source = pathlib.Path(entry["file"])
        if source in files:
            units.setdefault(key, []).append(source)
        for path in reached(build, [source]):
            homes.setdefault(path, key)
    # These headers are included only by files that are not checked.
    covered = reached(build, [path for unit in units.values() for path in unit])
    for path in sorted(files - covered):
        if path not in homes:
            sys.exit(f"lint: cannot check {path}, because no target compiles it")
        units.setdefault(homes[path], []).append(path)
    return [(flags, paths) for (_, flags), paths in units.items()]


@functools.cache
def scan(path, build):
    """The hash of a file, and those of its includes that are ours."""
    content = path.read_bytes()
    candidates = [
        directory / name.decode()
        for name in INCLUDE.findall(content)
        for directory in (path.parent, ROOT, build / "generated")
    ]
    includes = [one.resolve() for one in candidates if one.is_file()]
    return hashlib.sha256(content).hexdigest(), includes


@functools.cache
def toolchain():
    packages = subprocess.check_output(
        ["dpkg-query", "--show", "clang-tidy*", "lib*-dev", "*json*-dev"], text=True
    )
    return [packages, (ROOT / ".clang-tidy").read_text(), CLANG_TIDY]


def reached(build, paths):
    """These files, and all of ours that they include."""
    found = set()
    pending = list(paths)
    while pending:
        if (path := pending.pop()) not in found:
            found.add(path)
            pending += scan(path, build)[1]
    return found


def fingerprint(build, flags, paths, files):
    inputs = {
        str(path): [scan(path, build)[0], path in files]
        for path in reached(build, paths)
    }
    text = json.dumps(
        [toolchain(), flags, list(map(str, paths)), inputs], sort_keys=True
    )
    return hashlib.sha256(text.replace(str(ROOT), "").encode()).hexdigest()


def find_rivals(build, units):
    """For each file, the others that define one of its names in another unit."""
    homes = collections.defaultdict(set)
    for unit in units:
        for path in reached(build, unit.paths):
            homes[path].add(unit)
    definers = collections.defaultdict(set)
    users = collections.defaultdict(set)
    for path in homes:
        text = "" if path.is_relative_to(build) else path.read_text()
        namespace = NAMESPACE.findall(text)[:1]
        for name in NAME.findall(text):
            definers[name if name == "main" else (name, *namespace)].add(path)
        for name in USING.findall(text):
            users[name, *namespace].add(path)
    rivals = collections.defaultdict(set)
    for name, paths in definers.items():
        for one, other in itertools.product(paths, paths | users[name]):
            if homes[one].isdisjoint(homes[other]):
                rivals[one].add(other)
                rivals[other].add(one)
    return rivals


def make_batches(build, units):
    """Puts each file into the first batch of its directory that has no rival."""
    rivals = find_rivals(build, units)
    groups = collections.defaultdict(list)
    for unit in units:
        top = unit.paths[0].relative_to(ROOT).parts[0]
        batches = groups[BATCHED_WITH.get(top, top), *SWITCH.findall(unit.flags)]
        for path in unit.paths:
            needed = reached(build, [path])
            avoided = set().union(*(rivals[one] for one in needed))
            batch = next((one for one in batches if not one.reached & avoided), None)
            if batch is None:
                batches.append(batch := Batch())
            if unit not in batch.units:
                batch.units.append(unit)
            batch.paths.append(path)
            batch.reached |= needed
    batches = itertools.chain(*groups.values())
    return sorted(batches, key=lambda batch: -len(batch.paths))


def run_clang_tidy(build, files, units, paths):
    """Reads the paths as one source file, with the flags of all these units."""
    flags = shlex.split(units[0].flags)[1:]
    for unit in units[1:]:
        flags += [flag for flag in shlex.split(unit.flags) if flag[:2] in ("-D", "-W")]
    flags += ["-isystem", build / "generated"]
    shown = [
        {"name": f"/{path.relative_to(ROOT)}"} for path in reached(build, paths) & files
    ]
    with tempfile.NamedTemporaryFile("w", suffix=".cc", dir=build) as source:
        source.writelines(f'#include "{path}"  // NOLINT\n' for path in paths)
        source.flush()
        command = [*CLANG_TIDY, f"--line-filter={json.dumps(shown)}", source.name]
        return subprocess.run(
            [*command, "--", *flags], capture_output=True, text=True, check=False
        )


def check(build, files, batch):
    """Returns the units of the batch that may have findings."""
    done = run_clang_tidy(build, files, batch.units, batch.paths)
    results = [(batch.units, done)]
    error = re.search(r".*\[clang-diagnostic-.*", done.stdout)
    if error and len(batch.units) > 1:
        print(f"lint: checking a batch's units singly after {error[0]}", flush=True)
        results = []
        for unit in batch.units:
            paths = [path for path in batch.paths if path in unit.paths]
            results.append(([unit], run_clang_tidy(build, files, [unit], paths)))
    failed = []
    for units, done in results:
        if done.returncode != 0:
            print(done.stdout, done.stderr, flush=True)
            failed += units
    return failed


def forget_unused_results():
    for result in CLEAN_UNITS.iterdir():
        if time.time() - result.stat().st_mtime > UNUSED_SECONDS_MAX:
            result.unlink(missing_ok=True)


def main(build, *names):
    build = pathlib.Path(build).resolve()
    files = {ROOT / name for name in names}
    CLEAN_UNITS.mkdir(parents=True, exist_ok=True)
    units = [
        Unit(fingerprint(build, flags, paths, files), flags, paths)
        for flags, paths in sorted(gather(build, files), key=lambda one: -len(one[1]))
    ]
    changed = [
        unit
        for unit in units
        if os.environ.get("TRIREME_LINT_ALL") or not (CLEAN_UNITS / unit.key).exists()
    ]
    print(f"lint: clang-tidy checks {len(changed)} of {len(units)} units", flush=True)
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    workers = max(1, min(os.cpu_count(), memory // BATCH_BYTES_OF_MEMORY))
    with concurrent.futures.ThreadPoolExecutor(workers) as pool:
        batches = make_batches(build, changed)
        failed = set().union(*pool.map(functools.partial(check, build, files), batches))
    for unit in set(units) - failed:
        (CLEAN_UNITS / unit.key).touch()
    forget_unused_results()
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
