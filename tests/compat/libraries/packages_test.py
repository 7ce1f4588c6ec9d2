"""The libraries as users install them, with the manual's programs."""

import os
import re
import signal
import subprocess
import sys
import textwrap
import unittest

from drivers import DriverTest, environment_of
from processes import die_with_parent
from production import BINARIES
from toolchain import TOOLS, TOP, python_path, run

STEPS = [f"order-17 {step}\n" for step in ("created", "paid", "shipped")]

# What the fragments in the Python guide expect.
PRELUDE = """
import json, sqlite3, trireme, trireme.testing
with trireme.testing.cluster() as ours, trireme.Client(ours.endpoint) as client:
    for stream in ("orders", "orders-dead", "invoices"):
        client.create_stream(stream)
    client.producer("orders").put('{"amount": 250}').result()
"""


def programs_in(page, language):
    text = (TOP / page).read_text()
    return re.findall(rf"^```{language}\n(.*?)^```$", text, re.DOTALL | re.MULTILINE)


class PackagesTest(DriverTest):
    def call(self, *words, **variables):
        environment = {**environment_of(self.root), "PYTHONPATH": str(TOOLS / "python")}
        return run(*words, cwd=self.directory, environment=environment, **variables)

    def pip(self, command, *arguments):
        offline = "--no-index", "--no-deps", "--no-build-isolation"
        self.call(sys.executable, "-m", "pip", command, *offline, *arguments)

    def check_program(self, *words, **variables):
        """It puts three records and prints them."""
        if not self.root.cli("stream list")["StreamSummaries"]:
            self.new_stream("orders")
        user = self.user(roles=("produce:orders", "consume:orders/billing"))
        with subprocess.Popen(
            words,
            env={**environment_of(user), "PYTHONUNBUFFERED": "1", **variables},
            text=True,
            stdout=subprocess.PIPE,
            preexec_fn=die_with_parent,
        ) as process:
            self.assertEqual([process.stdout.readline() for _ in STEPS], STEPS)
            if "idle_timeout" not in str(words):
                process.send_signal(signal.SIGTERM)
            self.assertEqual(process.communicate(timeout=60)[0], "")
            self.assertEqual(process.returncode, 0)

    def test_a_wheel_runs_the_guides(self):
        self.pip("wheel", TOP / "client/python")
        (wheel,) = self.directory.glob("trireme-*-py3-none-any.whl")
        self.assertIn(self.root.local("version").split()[1], wheel.name)
        self.pip("install", "--target", "site", wheel)
        path = python_path(self.directory / "site")
        programs = programs_in("docs/guides/python.md", "python")
        blocking, asynchronous, *fragments, stubs = programs
        for program in (blocking, asynchronous):
            self.check_program(sys.executable, "-c", program, PYTHONPATH=path)
        output = self.call(sys.executable, "-c", stubs, PYTHONPATH=path)
        self.assertEqual(output, "64 shards\n")

        variables = {"PYTHONPATH": path, "TRIREMED": f"{BINARIES}/triremed"}
        variables["TRIREME_TLS_CA"] = ""
        program = PRELUDE + textwrap.indent("".join(fragments), "    ")
        output = self.call(sys.executable, "-c", program, **variables)
        self.assertIn("""b'{"amount": 250}'\n250\nwriting 1 records\n""", output)
        self.check_application(variables)

    def check_application(self, variables):
        page = (TOP / "docs/guides/application.md").read_text()
        files = r"Save this [^`]*`(\w+\.py)`.*?^```python\n(.*?)^```$"
        for name, program in re.findall(files, page, re.DOTALL | re.MULTILINE):
            self.file(name).write_text(program)
        output = self.call(
            sys.executable, "-m", "pytest", "test_orders.py", **variables
        )
        self.assertIn("1 passed", output)

    def test_a_git_url_runs_the_readme(self):
        url = f"git+{TOP.as_uri()}#subdirectory=client/python"
        self.pip("install", "--target", "site", url)
        (program,) = programs_in("README.md", "python")
        path = python_path(self.directory / "site")
        self.check_program(sys.executable, "-c", program, PYTHONPATH=path)

    def test_a_go_module_outside_the_checkout_runs_the_guide(self):
        self.file("main.go").write_text(programs_in("docs/guides/go.md", "go")[0])
        self.call("go", "mod", "init", "example.com/app")
        self.call("go", "mod", "edit", f"-replace=trireme.dev/trireme={TOP}/client/go")
        self.call("go", "build", "-mod=mod", ".", GOPROXY="off", GOSUMDB="off")
        self.check_program(self.directory / "app")

    def test_the_go_librarys_own_tests(self):
        triremed = os.path.abspath(f"{BINARIES}/triremed")
        for name in ("unit_test", "fixture_test", "otel_test"):
            self.call(TOOLS / "bin" / name, "-test.parallel=8", TRIREMED=triremed)
        self.call(TOOLS / "bin/api_test")

    def test_the_stubs_are_those_of_the_protos(self):
        for stubs in ("go/triremev1", "python/src/trireme/v1"):
            ours, fresh = TOP / "client" / stubs, TOOLS / "stubs" / stubs
            self.call("diff", "--brief", "-r", "--exclude=__pycache__", ours, fresh)

    def test_the_python_source_passes_mypy(self):
        self.call(
            *(sys.executable, "-m", "mypy", "--cache-dir", TOOLS / "mypy"),
            *("--config-file", TOP / "client/python/pyproject.toml"),
            TOP / "client/python/src/trireme",
        )


if __name__ == "__main__":
    unittest.main()
