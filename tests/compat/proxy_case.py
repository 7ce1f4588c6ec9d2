"""The base of the tests that reach a cluster only through nginx or HAProxy."""

import contextlib
import os
import pathlib
import re
import subprocess

from processes import die_with_parent, free_port
from production import ProductionTest

PROGRAMS = pathlib.Path(os.environ["PROXIES"])
SETTINGS = pathlib.Path(__file__).parents[2] / "deploy/proxies"
# More than the concurrent calls that nginx allows on one connection.
SHARDS = 200
# The directives without which nginx would not forward gRPC over TLS at all.
NEEDED = re.compile(r"[{}]|^\s*(server |listen |ssl_cert|grpc_pass )")


class ProxyTestCase(ProductionTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()
        # Clients would bypass the proxy if they could reach the nodes.
        cls.cluster.settings["advertise"] = f"127.0.0.1:{free_port()}"
        cls.cluster.start()

    def localized(self, name, port):
        certificates = self.cluster.certificates
        text = (SETTINGS / name).read_text()
        for node in self.cluster.nodes:
            address = node.address
            if name == "haproxy.cfg":
                address += f" port {node.operations_address.split(':')[1]}"
            text = text.replace(f"{node.name}.example.com:7420", address)
        for old, new in (
            ("/etc/trireme/certs/proxy", f"{certificates}/node-1"),
            ("/etc/trireme/certs", str(certificates)),
            ("trireme.example.com", "localhost"),
            ("listen 7420", f"listen 127.0.0.1:{port}"),
            ("bind :7420", f"bind 127.0.0.1:{port}"),
        ):
            text = text.replace(old, new)
        return text

    @contextlib.contextmanager
    def running(self, program, *arguments):
        libraries = next(PROGRAMS.glob("usr/lib/*-linux-gnu"))
        with subprocess.Popen(
            [PROGRAMS / "usr/sbin" / program, *arguments],
            env={"LD_LIBRARY_PATH": libraries},
            preexec_fn=die_with_parent,
        ) as process:
            try:
                yield
            finally:
                process.kill()

    def nginx(self, text):
        directory = self.cluster.directory
        paths = "access_log off;" + "".join(
            f"{kind}_temp_path {directory}/nginx-{kind};"
            for kind in ("client_body", "fastcgi", "proxy", "scgi", "uwsgi")
        )
        path = directory / "nginx.conf"
        path.write_text(text.replace("http {", "http {" + paths))
        options = f"daemon off; master_process off; pid {directory}/nginx.pid;"
        return self.running("nginx", "-e", "stderr", "-c", path, "-g", options)

    def nginx_with_defaults(self, port):
        lines = self.localized("nginx.conf", port).splitlines()
        return self.nginx("\n".join(filter(NEEDED.search, lines)))
