"""`triremed --dev` prints its addresses. Run it with tests/compat/isolated."""

import contextlib
import http.client
import socket
import subprocess
import tempfile
import unittest
import urllib.request

from processes import die_with_parent, wait_for
from production import BINARIES


class DevAddressesTest(unittest.TestCase):
    def start(self, *flags):
        """Returns the log up to the line about the console."""
        directory = self.enterContext(tempfile.TemporaryDirectory())
        process = self.enterContext(
            subprocess.Popen(
                [f"{BINARIES}/triremed", "--dev", "--data-dir", directory, *flags],
                stdout=subprocess.PIPE,
                text=True,
                preexec_fn=die_with_parent,
            )
        )
        self.addCleanup(process.kill)
        log = ""
        for line in process.stdout:
            log += line
            if "console and metrics" in line:
                break
        self.assertIn("gRPC clients: 127.0.0.1:7420\n", log)
        self.assertIn("AWS clients: http://127.0.0.1:4567 or https://", log)
        return log

    def test_it_prints_the_url_of_the_console(self):
        url = self.start().split()[-1]
        self.assertEqual(url, "http://127.0.0.1:7480")
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(url) as page:
            self.assertIn(b"<title>Trireme</title>", page.read())

    def test_it_serves_only_allowed_host_names(self):
        self.start("--allowed-host", "listed.test")

        def status(port, path, host):
            connection = http.client.HTTPConnection("127.0.0.1", port)
            with contextlib.closing(connection):
                connection.request("GET", path, headers={"Host": host})
                return connection.getresponse().status

        for page in ((7480, "/"), (4567, "/health")):
            # A starting node responds with 503.
            wait_for("200", lambda page=page: status(*page, "listed.test") == 200)
            wait_for("403", lambda page=page: status(*page, "other.test") == 403)

    def test_it_says_when_the_port_of_the_console_is_taken(self):
        self.enterContext(socket.create_server(("127.0.0.1", 7480)))
        self.assertRegex(
            self.start(), "are disabled: .*:7480: .* in use.*--operations-listen"
        )


if __name__ == "__main__":
    unittest.main()
