"""Tests how tests/release resumes and reports, with stages that do no real work."""

import contextlib
import io
import pathlib
import re
import runpy
import signal
import subprocess
import tempfile
import types
import unittest

release = types.SimpleNamespace(
    **runpy.run_path(str(pathlib.Path(__file__).with_name("release")))
)


class ReleaseTest(unittest.TestCase):
    def setUp(self) -> None:
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.top / ".gitignore").write_text("/build/\n")
        self.git("init")
        self.commit()

    def git(self, *arguments: str) -> None:
        identity = ("-c", "user.name=Test", "-c", "user.email=test@example.com")
        command = ["git", *identity, "-c", "commit.gpgsign=false", *arguments]
        subprocess.run(command, cwd=self.top, check=True, capture_output=True)

    def commit(self) -> None:
        self.git("add", "--all")
        self.git("commit", "--message", "Change the sources")

    def check(self, **stages: str) -> tuple[int, dict[str, str]]:
        """Returns the exit status and the table. `self.ran` has the stages that ran."""
        trace = self.top / "build/trace"
        trace.unlink(missing_ok=True)
        traced = {k: f"echo {k} >>build/trace; {v}" for k, v in stages.items()}
        with contextlib.redirect_stdout(io.StringIO()) as output:
            status = release.run(traced, self.top)
        self.ran = trace.read_text().split() if trace.exists() else []
        _, *rows = output.getvalue().split("\nSTAGE")[1].splitlines()
        return status, dict(re.split("  +", row)[:2] for row in rows)

    def test_a_failure_does_not_stop_later_stages_and_only_it_is_repeated(self) -> None:
        self.assertEqual(
            self.check(a="echo why; false; true", b="true"),
            (1, {"a": "FAILED", "b": "passed"}),
        )
        self.assertIn("\nwhy\n", (self.top / "build/release/a.log").read_text())
        self.assertEqual(
            self.check(a="true", b="true"), (0, {"a": "passed", "b": "passed"})
        )
        self.assertEqual(self.ran, ["a"])

    def test_a_change_of_the_sources_repeats_a_stage_but_a_commit_does_not(
        self,
    ) -> None:
        self.check(a="true")
        for text in ("new", "changed"):
            (self.top / "source").write_text(text)
            self.check(a="true")
            self.assertEqual(self.ran, ["a"])
            self.commit()
            self.assertEqual(self.check(a="true"), (0, {"a": "passed"}))
            self.assertEqual(self.ran, [])

    def test_no_result_counts_if_the_sources_change_during_the_run(self) -> None:
        self.assertEqual(
            self.check(a="true", b="touch source"),
            (1, {"a": "outdated (passed)", "b": "outdated (sources changed)"}),
        )

    def test_a_skip_is_not_a_pass(self) -> None:
        for commands, result in {
            "exit 77": "skipped",
            "echo '9 passed, 0 failed, 10 skipped'": "tests skipped",
            "echo '[  SKIPPED ] Suite.Test'": "tests skipped",
            "echo 'OK (skipped=1)'": "tests skipped",
            "echo 'The torture test is skipped: it needs root'": "tests skipped",
        }.items():
            self.assertEqual(self.check(a=commands), (1, {"a": result}))
        none = "echo '9 passed, 0 failed, 0 skipped'"
        self.assertEqual(self.check(a=none), (0, {"a": "passed"}))

    def test_an_interrupted_run_prints_its_table_and_can_be_resumed(self) -> None:
        self.assertEqual(
            self.check(a="true", b="kill -INT $PPID", c="true"),
            (1, {"a": "passed", "b": "interrupted", "c": "not run"}),
        )
        self.assertEqual(self.check(a="true", b="true", c="true")[0], 0)
        self.assertEqual(self.ran, ["b", "c"])

    def test_stages_are_selected_by_name_or_prefix(self) -> None:
        stages = {"lint": "", "sim-core": "", "sim-node": ""}
        self.assertEqual(release.select(stages, []), stages)
        self.assertEqual([*release.select(stages, ["sim"])], ["sim-core", "sim-node"])
        self.assertEqual([*release.select(stages, ["sim-node"])], ["sim-node"])
        with self.assertRaisesRegex(ValueError, "no stage 'si'; use lint, sim-core"):
            release.select(stages, ["lint", "si"])

    def test_the_real_stages_are_valid_shell(self) -> None:
        for commands in release.release_stages().values():
            subprocess.run(["bash", "-n", "-c", commands], check=True)


if __name__ == "__main__":
    # A shell starts its background jobs with this signal ignored.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    unittest.main()
