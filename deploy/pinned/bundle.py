"""Makes an installed program of the pinned build independent of the build machine.

    bundle.py BUILD_DIRECTORY PREFIX PROGRAM PACKAGE VERSION

It copies the libraries of PREFIX/bin/PROGRAM to PREFIX/lib/trireme/PROGRAM. Their
licences and the software bill of materials go to PREFIX/share/doc/PACKAGE.
"""

import json
import pathlib
import re
import shutil
import subprocess
import sys
from typing import Any

Package = dict[str, Any]  # A record in conda-meta.

DEPLOY = pathlib.Path(__file__).resolve().parents[1]
GLIBC = re.compile(r"lib(c|dl|m|pthread|resolv|rt|util)\.so\.\d")
# Compiled into the programs, or shipped as data.
NOT_LOADED = "ca-certificates cli11 libboost-headers nlohmann_json rapidjson".split()
CONDA_PURL = (
    "pkg:conda/{name}@{version}?build={build}&channel=conda-forge&subdir={subdir}"
)
GCC_RUNTIME = ("libgcc", "libstdcxx")
LICENCE_TERMS = re.compile(rb"warrant|mozilla\.org/MPL", re.IGNORECASE)
# conda-forge declares ISC for Mozilla's certificates.
CORRECTED_LICENCES = {"ca-certificates": "MPL-2.0"}
# OpenSSL and Kerberos load settings and modules from their prefix. Any user might
# be able to create the build's directory on another machine, but not this one.
NEUTRAL_PREFIX = b"/usr/lib/trireme"


def loaded_by(program: pathlib.Path, home: pathlib.Path) -> dict[str, pathlib.Path]:
    """Maps the name of each library but glibc's to its file, which is in `home`."""
    output = subprocess.check_output(["ldd", program], text=True)
    found = {
        name: pathlib.Path(path).resolve()
        for name, path in re.findall(r"(\S+) => (\S+)", output)
        if not GLIBC.fullmatch(name) and "ld-linux" not in name
    }
    for name, path in found.items():
        if not path.is_relative_to(home):
            sys.exit(f"bundle.py: {program.name} does not load {name} from {home}")
    return found


def without_prefix(library: bytes, prefix: pathlib.Path) -> bytes:
    """Rewrites each C string that has the prefix, and keeps its length."""
    old = bytes(prefix)
    return re.sub(
        re.escape(old) + rb"[^\0]*",
        lambda text: text[0].replace(old, NEUTRAL_PREFIX).ljust(len(text[0]), b"\0"),
        library,
    )


def copy_libraries(program: pathlib.Path, pinned: pathlib.Path) -> None:
    relative = f"../lib/trireme/{program.name}"
    home = (program.parent / relative).resolve()
    shutil.rmtree(home, ignore_errors=True)
    home.mkdir(parents=True)
    for name, path in loaded_by(pinned.parent / "bin" / program.name, pinned).items():
        (home / name).write_bytes(without_prefix(path.read_bytes(), pinned))
    strip = next(pinned.glob("bin/*-conda-linux-gnu-strip"))
    subprocess.run([strip, "--strip-unneeded", *home.iterdir()], check=True)
    # Unlike RUNPATH, RPATH takes precedence over the user's LD_LIBRARY_PATH.
    patch = ["--force-rpath", "--set-rpath", f"$ORIGIN/{relative}"]
    subprocess.run([pinned / "bin/patchelf", *patch, program], check=True)
    loaded_by(program, home)


def shipped_packages(pinned: pathlib.Path) -> list[Package]:
    """Returns what either program contains or loads. All of it must be pinned."""
    files = {
        str(path.relative_to(pinned))
        for name in ("trireme", "triremed")
        for path in loaded_by(pinned.parent / "bin" / name, pinned).values()
    }
    records = (json.loads(one.read_text()) for one in pinned.glob("conda-meta/*.json"))
    packages = [
        package
        for package in records
        if package["name"] in NOT_LOADED or files.intersection(package["files"])
    ]
    pins = {line.split("=")[0] for line in (pinned / "pinned.txt").read_text().split()}
    if unpinned := {package["name"] for package in packages} - pins:
        sys.exit(f"bundle.py: add {sorted(unpinned)} to deploy/pinned/packages.txt")
    return sorted(packages, key=lambda package: package["name"])


def license_texts(package: Package) -> pathlib.Path:
    texts = pathlib.Path(package["extracted_package_dir"], "info/licenses")
    if not texts.is_dir():
        sys.exit(
            f"bundle.py: the licence of {package['name']} is not in {texts}."
            " If that cache was cleaned, delete build-pinned/libraries and try again."
        )
    return texts


def copy_licenses(
    packages: list[Package], pinned: pathlib.Path, directory: pathlib.Path
) -> None:
    shutil.rmtree(directory, ignore_errors=True)
    for package in packages:
        target = directory / package["name"]
        if package["name"] in GCC_RUNTIME:
            # These have only the exception to the GPL. binutils has its text.
            shutil.copytree(pinned / "share/licenses/libstdc++", target)
            binutils = json.loads(next(pinned.glob("conda-meta/binutils*")).read_text())
            shutil.copy(license_texts(binutils) / "COPYING3", target)
        else:
            shutil.copytree(license_texts(package), target)
        if package["name"] == "pugixml":  # Its text is the header's last comment.
            header = (pinned / "include/pugixml.hpp").read_text()
            (target / "LICENSE").write_text(header[header.rindex("/**") :])
        files = [path for path in target.rglob("*") if path.is_file()]
        for path in files:
            path.chmod(0o644)
        if not any(LICENCE_TERMS.search(path.read_bytes()) for path in files):
            sys.exit(f"bundle.py: no file in {target} has the terms of a licence")


def component(name: str, version: str, purl: str, licence: str) -> dict[str, object]:
    return {
        "type": "library",
        "name": name,
        "version": version,
        "purl": purl,
        "licenses": [{"expression": licence}],
    }


def bill_of_materials(packages: list[Package], version: str) -> dict[str, object]:
    """Returns a CycloneDX document."""
    components = []
    for package in packages:
        purl = CONDA_PURL.format_map(package)
        licence = CORRECTED_LICENCES.get(package["name"]) or package["license"]
        components.append(
            component(package["name"], package["version"], purl, licence)
            | {"hashes": [{"alg": "SHA-256", "content": package["sha256"]}]}
        )
    duckdb = re.findall(r"version=(\S+)", (DEPLOY / "fetch_duckdb").read_text())[0]
    components.append(
        component("duckdb-cli", duckdb, f"pkg:pypi/duckdb-cli@{duckdb}", "MIT")
    )
    product = {"type": "application", "name": "trireme", "version": version}
    return {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"component": product},
        "components": components,
    }


def main(build: str, prefix: str, program: str, package: str, version: str) -> None:
    pinned = pathlib.Path(build, "libraries").resolve()
    copy_libraries(pathlib.Path(prefix, "bin", program), pinned)
    documents = pathlib.Path(prefix, "share/doc", package)
    packages = shipped_packages(pinned)
    copy_licenses(packages, pinned, documents / "licenses")
    bill = json.dumps(bill_of_materials(packages, version), indent=2)
    (documents / "sbom.cdx.json").write_text(bill + "\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
