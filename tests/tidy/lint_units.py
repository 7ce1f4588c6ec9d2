#!/usr/bin/python3
"""Runs clang-tidy on source files and headers, and remembers which were clean.

Usage: lint_units.py BUILD_DIRECTORY FILE...

The files of a CMake target form one unit, so that clang-tidy reads their headers
once. It reports findings only in the given files. A unit is not checked again
until one of its files, a header that they include, its flags, the checks or the
installed libraries change. TRIREME_LINT_ALL=1 checks every unit regardless.
"""

import concurrent.futures
import functools
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time

ONLY_GCC_KNOWS = re.compile(r" (--param=ggc-|-fpch-|-Wno-maybe-|-Wno-subobject-)\S*")
INCLUDE = re.compile(rb'^\s*#\s*include\s*["<]([^">]+)[">]', re.MULTILINE)
ROOT = pathlib.Path(__file__).resolve().parents[2]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME", "~/.cache")).expanduser()
CLEAN_UNITS = CACHE / "trireme" / "lint"
UNUSED_SECONDS_MAX = 30 * 24 * 3600
# From version 22 on, it skips system headers, which took most of its time.
CLANG_TIDY = [
    "clang-tidy-22",
    "--quiet",
    "--config-file=.clang-tidy",
    "--warnings-as-errors=*",
]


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


def check(unit, files):
    shown = json.dumps([{"name": f"/{path.relative_to(ROOT)}"} for path in files])
    command = [*CLANG_TIDY, f"--line-filter={shown}", "-p", unit.parent, unit]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode == 0:
        (CLEAN_UNITS / unit.stem).touch()
    else:
        print(done.stdout, done.stderr, flush=True)
    return done.returncode == 0


def forget_unused_results():
    for result in CLEAN_UNITS.iterdir():
        if time.time() - result.stat().st_mtime > UNUSED_SECONDS_MAX:
            result.unlink(missing_ok=True)


def main(build, *names):
    build = pathlib.Path(build).resolve()
    files = {ROOT / name for name in names}
    directory = build / "units"
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir()
    CLEAN_UNITS.mkdir(parents=True, exist_ok=True)
    database = []
    checked = {}
    units = sorted(gather(build, files), key=lambda unit: -len(unit[1]))
    for flags, paths in units:
        key = fingerprint(build, flags, paths, files)
        if (CLEAN_UNITS / key).exists() and not os.environ.get("TRIREME_LINT_ALL"):
            (CLEAN_UNITS / key).touch()
            continue
        unit = directory / f"{key}.cc"
        unit.write_text("".join(f'#include "{one}"  // NOLINT\n' for one in paths))
        command = f"{flags} -c {unit}"
        database.append(
            {"directory": str(directory), "file": str(unit), "command": command}
        )
        checked[unit] = reached(build, paths) & files
    forget_unused_results()
    (directory / "compile_commands.json").write_text(json.dumps(database))
    print(f"lint: clang-tidy checks {len(checked)} of {len(units)} units", flush=True)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return 0 if all(list(pool.map(check, checked, checked.values()))) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
