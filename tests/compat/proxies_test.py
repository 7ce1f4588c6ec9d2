"""The C++ producer and consumer behind nginx and HAProxy."""

import types
import unittest

from processes import free_port, wait_for
from production import events
from proxy_case import SHARDS, ProxyTestCase


class ProxiesTest(ProxyTestCase):
    def check_records_pass(self, stream, port, lines):
        self.root.text("stream create", stream, "--shards", SHARDS, "--wait")
        proxy = types.SimpleNamespace(address=f"127.0.0.1:{port}")
        user = self.user(roles=[f"produce:{stream}", f"consume:{stream}"])
        user = user.through(proxy)
        wait_for("the proxy", lambda: user.attempt("whoami").returncode == 0)
        self.put(stream, lines, user)
        self.assertCountEqual(self.consume(user, stream, "g", len(lines)), lines)

    def test_a_worker_has_200_shards_behind_nginx_with_its_defaults(self):
        port = free_port()
        with self.nginx_with_defaults(port):
            self.check_records_pass("defaults", port, events(2_000))

    def test_the_settings_for_nginx(self):
        port = free_port()
        with self.nginx(self.localized("nginx.conf", port)):
            self.check_records_pass("nginx", port, events(30_000))

    def test_the_settings_for_haproxy_survive_the_loss_of_a_node(self):
        port = free_port()
        path = self.cluster.directory / "haproxy.cfg"
        path.write_text(self.localized("haproxy.cfg", port))
        node = self.cluster.nodes[0]
        with self.running("haproxy", "-db", "-f", path):
            node.kill()
            self.check_records_pass("haproxy", port, events(30_000))
        node.start()
        self.cluster.wait_until_healthy()


if __name__ == "__main__":
    unittest.main()
