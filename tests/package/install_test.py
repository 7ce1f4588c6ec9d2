"""`cmake --install` installs everything, and only below the prefix.

Usage: install_test.py BUILD_DIRECTORY
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile

EXPECTED = """
bin/trireme bin/triremed include/trireme/v1/records.proto
share/bash-completion/completions/trireme
share/doc/trireme/copyright share/doc/trireme-server/copyright
share/doc/trireme-server/examples/node.yaml share/man/man1/trireme.1.gz
share/doc/trireme/docs/operate/production.md
share/doc/trireme-protos/client/go/go.mod
share/doc/trireme-protos/client/python/pyproject.toml
share/doc/trireme-protos/client/python/src/trireme/py.typed
share/man/man1/trireme-stream.1.gz share/man/man1/triremed.1.gz
""".split()
# The pinned build brings its libraries, and has no C++ client library.
IS_PINNED = pathlib.Path(sys.argv[1], "libraries/pinned.txt").exists()
if IS_PINNED:
    EXPECTED += [
        "lib/trireme/triremed/libcrypto.so.3",
        "share/doc/trireme/sbom.cdx.json",
    ]
else:
    EXPECTED.append("include/trireme/client/client.h")


def check_client_headers(headers):
    """Only public headers are installed, and a program needs no others."""
    assert not [path for path in headers.glob("client/*") if path.is_dir()]
    program = pathlib.Path(__file__).with_name("outside")
    compiler = ["c++", "-std=c++20", "-fsyntax-only", f"-I{headers}"]
    first = ["-include", program / "public_headers.cc"]
    subprocess.run([*compiler, *first, program / "main.cc"], check=True)


with tempfile.TemporaryDirectory() as root:
    # DESTDIR catches what would be written outside the prefix.
    subprocess.run(
        ["cmake", "--install", sys.argv[1], "--prefix", "/prefix"],
        env={**os.environ, "DESTDIR": root},
        stdout=subprocess.DEVNULL,
        check=True,
    )
    assert os.listdir(root) == ["prefix"], os.listdir(root)
    prefix = pathlib.Path(root, "prefix")
    missing = [path for path in EXPECTED if not (prefix / path).is_file()]
    assert not missing, missing
    dead_links = [
        f"{page.name}: {link}"
        for page in prefix.glob("share/doc/trireme/docs/**/*.md")
        for link in re.findall(r"\]\((\.\./[^\s)#]+)", page.read_text())
        if not (page.parent / link).exists()
    ]
    assert not dead_links, dead_links
    subprocess.run([prefix / "bin/triremed", "--version"], check=True)
    protos = list(prefix.glob("include/trireme/v1/*.proto"))
    subprocess.run(
        ["protoc", f"-I{prefix}/include", "-o", os.devnull, *protos], check=True
    )
    if not IS_PINNED:
        check_client_headers(prefix / "include/trireme")
