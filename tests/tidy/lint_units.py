#!/usr/bin/python3
"""Runs clang-tidy on source files, and remembers which of them were clean.

Usage: lint_units.py BUILD_DIRECTORY FILE...

The files of a CMake target are gathered in units, so that clang-tidy reads their
headers once. A unit is not checked again until one of its files, a header that
they include, its flags, the checks or the installed libraries change.
"""

import collections
import concurrent.futures
import functools
import hashlib
import json
import os
import pathlib
import re
import subprocess
import sys

UNIT_FILES_MAX = 8
ONLY_GCC_KNOWS = re.compile(r" (--param=ggc-|-fpch-|-munroll-only)\S*")
INCLUDE = re.compile(rb'^\s*#\s*include\s*["<]([^">]+)[">]', re.MULTILINE)
ROOT = pathlib.Path(__file__).resolve().parents[2]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME", "~/.cache")).expanduser()
CLEAN_UNITS = CACHE / "trireme" / "lint"
CLANG_TIDY = [
    "clang-tidy",
    "--quiet",
    "--config-file=.clang-tidy",
    r"--header-filter=\.cc$",
    "--warnings-as-errors=*",
]


def gather(build, files):
    """Yields the flags and the files of each unit."""
    targets = collections.defaultdict(list)
    for entry in json.loads((build / "compile_commands.json").read_text()):
        if pathlib.Path(entry["file"]) in files:
            flags, output = entry["command"].split(" -o ")
            target = output.split(".dir/")[0]
            targets[target, ONLY_GCC_KNOWS.sub("", flags)].append(entry["file"])
    for (_, flags), names in targets.items():
        for start in range(0, len(names), UNIT_FILES_MAX):
            yield flags, names[start : start + UNIT_FILES_MAX]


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


def fingerprint(build, flags, names):
    hashes = {}
    pending = [pathlib.Path(name) for name in names]
    while pending:
        path = pending.pop()
        if str(path) not in hashes:
            hashes[str(path)], includes = scan(path, build)
            pending += includes
    text = json.dumps([toolchain(), flags, names, hashes], sort_keys=True)
    return hashlib.sha256(text.replace(str(ROOT), "").encode()).hexdigest()


def check(unit):
    command = [*CLANG_TIDY, "-p", unit.parent, unit]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode == 0:
        (CLEAN_UNITS / unit.stem).touch()
    else:
        print(done.stdout, done.stderr, flush=True)
    return done.returncode == 0


def main(build, *files):
    build = pathlib.Path(build).resolve()
    directory = build / "units"
    directory.mkdir(exist_ok=True)
    CLEAN_UNITS.mkdir(parents=True, exist_ok=True)
    commands = {}
    for flags, names in gather(build, {ROOT / name for name in files}):
        key = fingerprint(build, flags, names)
        if not (CLEAN_UNITS / key).exists():
            unit = directory / f"{key}.cc"
            unit.write_text("".join(f'#include "{one}"  // NOLINT\n' for one in names))
            commands[unit] = f"{flags} -c {unit}"
    database = [
        {"directory": str(directory), "file": str(unit), "command": command}
        for unit, command in commands.items()
    ]
    (directory / "compile_commands.json").write_text(json.dumps(database))
    print(f"lint: clang-tidy checks {len(commands)} units", flush=True)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return 0 if all(list(pool.map(check, commands))) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
