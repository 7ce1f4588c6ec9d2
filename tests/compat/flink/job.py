"""A Flink job in a process of its own."""

import os
import subprocess

from busy_stream import fail


class Job:
    """`sql`: statements; the last one is what the job does."""

    def __init__(self, folder, sql):
        path = os.path.join(os.environ["COMPAT_FOLDER"], "flink")
        self.output_path, self.log_path = path + ".out", path + ".log"
        with open(path + ".sql", "w", encoding="utf-8") as script:
            script.write(sql)
        with open(self.output_path, "wb") as out, open(self.log_path, "wb") as log:
            self.process = subprocess.Popen(
                [
                    "java",
                    "-Xmx512m",
                    "@" + os.path.join(folder, "java-arguments"),
                    "Sql",
                    path + ".sql",
                ],
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=log,
            )

    def is_running(self):
        if self.process.poll() is not None:
            fail("the job ended with code %d" % self.process.returncode)
        return True

    def printed(self):
        """The complete lines so far."""
        with open(self.output_path, encoding="utf-8") as lines:
            return [line for line in lines if line.endswith("\n")]

    def end(self):
        self.process.kill()
        self.process.wait()

    def print_log(self):
        with open(self.log_path, encoding="utf-8", errors="replace") as log:
            print(
                "--- the end of the job's log:\n%s---" % "".join(log.readlines()[-80:]),
                flush=True,
            )
