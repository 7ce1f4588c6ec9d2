"""`triremed --check-config`, paths with `~`, and the configuration's reference."""

import contextlib
import json
import os
import pathlib
import re
import subprocess
import tempfile
import unittest
from unittest import mock

from issuer import Issuer, openssl
from production import BINARIES, ProductionTest, events

TRIREMED = pathlib.Path(BINARIES).resolve() / "triremed"
PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/reference/configuration.md"
UNKNOWN = "z" * 30  # It resembles no key, so the error lists all of them.


def check(text, cwd=None, home=None, flags=("--check-config",)):
    """Runs --check-config on a file with this text."""
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        file.write(text)
        file.flush()
        return subprocess.run(
            [TRIREMED, "--config", file.name, *flags],
            capture_output=True,
            text=True,
            cwd=cwd,
            env={**os.environ, "HOME": str(home)} if home else None,
            timeout=60,
            check=False,
        )


def accepted_keys(wrap=lambda value: value, prefix=""):
    """The keys of a section and of its subsections, as the parser lists them."""
    errors = check(json.dumps(wrap({UNKNOWN: 1}))).stderr
    listed = re.search(rf"unknown key '\S*{UNKNOWN}'; allowed here: (.*)", errors)
    keys = set()
    for key in listed[1].split(", ") if listed else ():
        keys.add(prefix + key)
        keys |= accepted_keys(lambda v, k=key: wrap({k: v}), f"{prefix}{key}.")
        keys |= accepted_keys(lambda v, k=key: wrap({k: [v]}), f"{prefix}{key}[].")
    return keys


def documented_keys():
    """The names in the first column of the page's tables of keys."""
    tables = re.findall(r"^\| Key \|.*\n((?:\|.*\n)+)", PAGE.read_text(), re.M)
    cells = re.findall(r"^\|([^|]*)\|", "".join(tables), re.M)
    return set(re.findall(r"`([^` ]+)[^`]*`", "".join(cells)))


class ReferenceTest(unittest.TestCase):
    def test_the_page_lists_exactly_the_keys_that_the_parser_accepts(self):
        keys = accepted_keys()
        self.assertLessEqual({"peers[].id", "kinesis.tls.ca"}, keys)
        self.assertEqual(keys, documented_keys())

    def test_the_examples_parse(self):
        examples = re.findall(r"```yaml\n(cluster:.*?)```", PAGE.read_text(), re.S)
        self.assertEqual(len(examples), 2)
        for example in examples:
            # The unknown key stops the check before it looks for any file.
            errors = check(f"{example}{UNKNOWN}: 1\n").stderr.splitlines()
            self.assertEqual(len(errors), 1, errors)
            self.assertIn(UNKNOWN, errors[0])


class CheckConfigTest(ProductionTest):
    def setUp(self):
        super().setUp()
        self.node = self.cluster.nodes[0]
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def check(self, home=None, **changes):
        """Checks the first node's configuration. None removes a key."""
        merged = {**self.node.configuration(), **changes}
        text = json.dumps({k: v for k, v in merged.items() if v is not None})
        return check(text, cwd=self.scratch, home=home)

    def assert_valid(self, summary, **changes):
        done = self.check(**changes)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stdout, rf"\A\S+ is valid: .*{re.escape(summary)}.*\n\Z")
        return done.stderr

    def assert_invalid(self, error, **changes):
        done = self.check(**changes)
        self.assertEqual((done.returncode, done.stdout), (1, ""), done.stderr)
        self.assertRegex(done.stderr, error)

    def test_it_works_beside_the_running_node(self):
        self.assert_valid(f"existing data directory {self.node.data}")
        self.assertIsNone(self.node.process.poll())

    def test_the_memory_limit_is_shown_whether_it_is_set_or_not(self):
        self.assert_valid(" MiB (the default)", memory=None)
        self.assertEqual(self.root.metrics()["trireme_memory_limit_bytes"], 512 << 20)
        self.assertIn("the memory limit is 512 MiB\n", self.node.log.read_text())

    def test_it_creates_no_file_and_runs_no_command(self):
        warnings = self.assert_valid(
            f"new data directory {self.scratch.resolve()}/a/data",
            data_dir="a/data",
            audit_log="b/audit.log",
            master_keys=None,
            master_keys_command="touch ran",
        )
        self.assertIn("`master_keys_command` was not run", warnings)
        self.assertEqual(list(self.scratch.iterdir()), [])

    def test_it_reports_errors_in_the_file(self):
        self.assert_invalid("did you mean 'memory'", memroy="1GiB")
        self.assert_invalid("without TLS", listen="0.0.0.0:7420", tls=None)

    def test_a_new_exposed_cluster_needs_authentication(self):
        exposed = {"listen": "0.0.0.0:7420", "access_keys": None}
        self.assert_invalid("without authentication", data_dir="new", **exposed)
        self.assert_valid("new data", data_dir="new", insecure=True, **exposed)
        self.assert_valid("serves only access keys that the cluster has", **exposed)

    def test_every_certificate_must_match_its_key(self):
        good = self.node.configuration()
        wrong = {"key": str(self.cluster.certificates / "node-2.key")}
        error = "`{}`: the private key does not match .*node-1.crt, .*node-2.key"
        for key in ("tls", "peer_tls"):
            self.assert_invalid(error.format(key), **{key: good[key] | wrong})
        for key in ("kinesis", "operations"):
            section = good[key] | {"tls": good["tls"] | wrong}
            self.assert_invalid(error.format(f"{key}.tls"), **{key: section})

    def test_a_key_that_others_can_read_must_be_the_nodes_own(self):
        tls = self.certificate("open")
        key = pathlib.Path(tls["key"])
        key.chmod(0o644)
        self.scratch.chmod(0o755)
        self.assert_valid("node 1", tls=tls)
        self.assertEqual(key.stat().st_mode & 0o777, 0o644)
        if os.geteuid() == 0:
            os.chown(key, 7420, -1)
        else:
            key = "/etc/passwd"
        for changes in ({"access_keys": str(key)}, {"master_keys": str(key)}):
            self.assert_invalid("has mode 0644, so all users", **changes)

    def test_it_warns_of_a_certificate_that_expires_soon(self):
        tls = {"certificate": self.scratch / "a.crt", "key": self.scratch / "a.key"}
        files = ("-out", tls["certificate"], "-keyout", tls["key"])
        openssl("req", "-x509", "-nodes", "-days", 2, "-subj", "/CN=a", *files)
        warnings = self.assert_valid("node 1", tls={k: str(v) for k, v in tls.items()})
        self.assertRegex(warnings, "`tls` certificate .* expires on")

    def certificate(self, name, *extensions, signer=None):
        """Creates a certificate, and returns the keys of a `tls` section."""
        crt, key = self.scratch / f"{name}.crt", self.scratch / f"{name}.key"
        words = ["-newkey", "ed25519", "-out", crt, "-keyout", key, "-days", 90]
        if signer:
            words += ["-CA", signer["certificate"], "-CAkey", signer["key"]]
        for extension in extensions:
            words += ["-addext", extension]
        openssl("req", "-x509", "-nodes", "-subj", f"/CN={name}", *words)
        key.chmod(0o600)
        return {"certificate": str(crt), "key": str(key)}

    def assert_no_mistake(self, summary, **changes):
        self.assertEqual(self.assert_valid(summary, **changes), "")

    def test_the_summary_shows_the_advertised_addresses(self):
        self.assert_no_mistake(
            "clients on 0.0.0.0:7420 (advertised as localhost:443), peers on "
            f"{self.node.peer_listen} (advertised as {self.node.peer_address})",
            listen="0.0.0.0:7420",
            advertise="localhost:443",
        )
        self.assert_no_mistake(
            "clients on 0.0.0.0:7420, peers on [::]:7425, ",
            listen="0.0.0.0:7420",
            peer_listen="[::]:7425",
            peer_advertise=None,
        )

    def test_advertised_addresses_need_ports_of_their_own(self):
        for key in ("advertise", "peer_advertise"):
            self.assert_invalid(f"`{key}`: .* has no port", **{key: "localhost"})
        self.assert_invalid(
            "`peer_advertise` and `advertise` are both localhost:7420",
            advertise="localhost:7420",
            peer_advertise="localhost:7420",
        )

    def test_the_certificates_must_name_the_advertised_hosts(self):
        warnings = self.assert_valid("node 1", advertise="a.test:7420")
        self.assertRegex(warnings, "`tls` .* not name a.test, .* names .*localhost")
        self.assert_invalid(
            "`peer_tls` .* does not name a.test", peer_advertise="a.test:7425"
        )
        warnings = self.assert_valid(
            "node 1", peer_listen="127.0.9.9:7425", peer_advertise=None
        )
        self.assertIn("does not name 127.0.9.9, the host of `peer_listen`", warnings)

    def test_wildcards_and_ipv6_addresses_match(self):
        tls = self.certificate("node", "subjectAltName=DNS:*.a.test,IP:fd00::1")
        sections = {"tls": tls, "peer_tls": tls | {"ca": tls["certificate"]}}
        self.assert_no_mistake(
            "node 1",
            advertise="[fd00::1]:7420",
            peer_advertise="Node.a.test:7425",
            **sections,
        )
        self.assert_invalid("does not name", peer_advertise="x.y.a.test:1", **sections)

    def test_the_ca_must_have_signed_the_peer_certificate(self):
        is_ca = "basicConstraints=critical,CA:TRUE"
        root = self.certificate("root", is_ca)
        middle = self.certificate("middle", is_ca, signer=root)
        node = self.certificate("node", "subjectAltName=IP:127.0.1.1", signer=middle)

        def joined(name, *paths):
            texts = [pathlib.Path(path).read_text() for path in paths]
            (self.scratch / name).write_text("".join(texts))
            return name

        bundle = joined("bundle", self.cluster.authority, root["certificate"])
        chain = joined("chain", node["certificate"], middle["certificate"])
        complete = node | {"certificate": chain, "ca": bundle}
        self.assert_no_mistake("node 1", peer_tls=complete)
        for wrong in (node, {"ca": str(self.cluster.authority)}):
            self.assert_invalid("the CA in .* did not sign", peer_tls=complete | wrong)

    def test_it_warns_of_a_peer_address_with_the_client_port(self):
        peers = self.node.configuration()["peers"]
        peers[0]["address"] = "b.test:7420"
        ports = {"listen": "127.0.0.1:7420"}
        warnings = self.assert_valid("node 1", peers=peers, **ports)
        self.assertIn("node 2 in `peers` is b.test:7420, but 7420 is", warnings)
        warnings = self.assert_valid("node 1", peers=None, join="b.test:7420", **ports)
        self.assertIn("`join` is b.test:7420, but 7420 is", warnings)
        self.assert_no_mistake(
            "node 1", peers=peers, peer_advertise="127.0.1.1:7420", **ports
        )

    def test_a_start_fails_with_the_error_of_the_check(self):
        (self.scratch / "keys").write_text("ROOT ${ROOT_SECRET}\n")
        good = self.node.configuration() | {"data_dir": "new"}
        texts = {
            "listne": json.dumps(good | {"listne": "127.0.0.1:1"}),
            "node is 'first'": json.dumps(good | {"node": "first"}),
            "without TLS": json.dumps(
                {k: v for k, v in good.items() if k != "tls"} | {"listen": "0.0.0.0:1"}
            ),
            "peers": json.dumps(good | {"peers": good["peers"][:1]}),
            "a second YAML document": f"{json.dumps(good)}\n---\ninsecure: false\n",
            "access_keys must not be empty": json.dumps(good | {"access_keys": ""}),
            "master_keys must not be empty": json.dumps(good | {"master_keys": ""}),
            "audit_log contains a placeholder": json.dumps(good | {"audit_log": "$A"}),
            "keys:1: the key contains a": json.dumps(good | {"access_keys": "keys"}),
        }
        for error, text in texts.items():
            for flags in (["--check-config"], []):
                done = check(text, cwd=self.scratch, flags=flags)
                self.assertEqual(done.returncode, 1, done.stderr)
                self.assertIn(error, done.stderr)
                if "keys:1" not in error:
                    self.assertIn(done.args[2], done.stderr)
                    self.assertFalse((self.scratch / "new").exists())
        missing = [TRIREMED, "--config", self.scratch / "none.yaml"]
        done = subprocess.run(missing, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 2)
        self.assertIn("none.yaml", done.stderr)

    def test_key_files_must_load(self):
        (self.scratch / "garbage").write_text("garbage\n")
        for key in ("access_keys", "master_keys"):
            self.assert_invalid("missing: No such file", **{key: "missing"})
            self.assert_invalid("garbage:1:", **{key: "garbage"})
        issuer = Issuer("https://issuer.invalid", self.scratch)
        entry = {"issuer": issuer.name, "jwks_file": str(issuer.key_set)}
        self.assert_valid("node 1", oidc_issuers=[entry])
        entry["jwks_file"] = "garbage"
        self.assert_invalid("`jwks_file` garbage", oidc_issuers=[entry])

    def test_it_checks_the_paths_that_the_node_uses(self):
        (self.scratch / "file").touch()
        for path in ("file", "file/data"):
            self.assert_invalid("`data_dir` .*Not a directory", data_dir=path)
        self.assert_invalid("`audit_log` .*Is a directory", audit_log=".")
        warnings = self.assert_valid("node 1", channels="file", transformers="none")
        self.assertEqual(warnings.count("is not a directory"), 2)

    def test_the_data_directory_must_belong_to_this_node(self):
        other = str(self.cluster.nodes[1].data)
        self.assert_invalid("belongs to node 2", data_dir=other)
        self.assert_invalid("`groups` set to 8, but .* says 4", replication_groups=4)

    def test_a_tilde_is_the_home_directory(self):
        self.assert_valid(
            f"existing data directory {self.node.data}",
            data_dir="~/node-1",
            home=self.cluster.directory,
        )

    def test_a_node_keeps_its_data_in_a_directory_named_tilde(self):
        stream = self.new_stream("orders")
        lines = self.put(stream, events(100))
        home = self.scratch / "home"
        home.mkdir()
        (self.scratch / "~").symlink_to(self.cluster.directory)
        self.node.stop()
        self.cluster.settings["data_dir"] = "~/node-1"
        try:
            environment = mock.patch.dict(os.environ, HOME=str(home))
            with contextlib.chdir(self.scratch), environment:
                self.node.start()
            self.cluster.wait_until_healthy()
            self.assertIn("'~/node-1' is not expanded", self.node.log.read_text())
            self.assertEqual(list(home.iterdir()), [])
            client = self.root.through(self.node)
            self.assertCountEqual(self.stored(stream, client), lines)
        finally:
            del self.cluster.settings["data_dir"]
            self.node.stop()
            self.node.start()
            self.cluster.wait_until_healthy()


if __name__ == "__main__":
    unittest.main()
