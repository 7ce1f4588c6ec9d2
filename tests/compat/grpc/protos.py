"""The protos pass buf's checks, and give stubs that work in Go, Java and Python."""

import pathlib
import shutil
import sys
import tempfile
import unittest

from toolchain import (
    PROTOS,
    PUBLIC_PROTOS,
    TOOLS,
    TOP,
    generate_python,
    python_path,
    run,
)

RELEASE = (TOP / "tests/releases.txt").read_text().split()[-2]  # The newest commit.
BUF = TOOLS / "node_modules/.bin/buf"
ALL_PROTOS = sorted(PROTOS.rglob("*.proto"))


class ProtosTest(unittest.TestCase):
    def setUp(self):
        self.directory = self.new_directory()

    def new_directory(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_buf_lint_passes(self):
        run(BUF, "lint", PROTOS)

    def test_the_wire_format_and_json_are_compatible_with_the_last_release(self):
        archive = self.directory / "released.tar"
        run("git", "archive", "--output", archive, RELEASE, "proto", cwd=TOP)
        run("tar", "-xf", archive, cwd=self.directory)
        # buf can only compare images, because the release has no modules.
        old, new = self.directory / "old.binpb", self.directory / "new.binpb"
        run(BUF, "build", self.directory / "proto", "--output", old)
        run(BUF, "build", PROTOS, "--output", new)
        run(BUF, "breaking", new, "--against", old, "--config", PROTOS / "buf.yaml")

    def test_python_stubs_can_be_imported_beside_those_of_grpc(self):
        for protos in (PUBLIC_PROTOS, ALL_PROTOS):
            stubs = self.new_directory()
            generate_python(stubs, protos)
            ours = [
                ".".join(path.relative_to(stubs).with_suffix("").parts)
                for path in stubs.glob("trireme/*/*.py")
            ]
            self.assertIn("trireme.v1.records_pb2_grpc", ours)
            theirs = [
                "grpc_status.rpc_status",
                "google.rpc.error_details_pb2",
                "grpc_health.v1.health_pb2_grpc",
            ]
            for modules in (ours + theirs, theirs + ours):
                program = f"import {', '.join(modules)}"
                run(sys.executable, "-c", program, PYTHONPATH=python_path(stubs))

    def test_go_stubs_compile(self):
        # The library uses the public protos alone, and this uses all of them.
        run(
            *("protoc", "-I", PROTOS, *ALL_PROTOS),
            *(f"--{plugin}_out={self.directory}" for plugin in ("go", "go-grpc")),
            PATH=f"{TOP / 'build/go-plugins'}:/usr/bin",
        )
        module = self.directory / "trireme.dev/api"
        for name in ("go.mod", "go.sum"):
            shutil.copy(TOP / "client/go" / name, module)
        run("go", "mod", "edit", "-module", "trireme.dev/api", cwd=module)
        # The flags apply only to the stubs, whose new path is not in Go's cache.
        run("go", "build", "-gcflags=-N -l", "./...", cwd=module)

    def test_java_classes_compile(self):
        run("protoc", "-I", PROTOS, f"--java_out={self.new_directory()}", *ALL_PROTOS)
        run("protoc", "-I", PROTOS, f"--java_out={self.directory}", *PUBLIC_PROTOS)
        run(
            *("javac", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-nowarn"),
            *("-cp", "/usr/share/java/protobuf.jar"),
            *self.directory.glob("dev/trireme/v1/*.java"),
        )


if __name__ == "__main__":
    unittest.main()
