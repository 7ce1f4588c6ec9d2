"""Malformed text in every header and text field, on every port and in the CLI.

TRIREME_SEEDS=1..N repeats the requests with other texts, in other positions.
"""

import dataclasses
import itertools
import json
import os
import random
import re
import shlex
import subprocess
import unittest

import text_fields
import valid_requests
from clients import COMMAND_SECONDS, Key, as_bytes
from issuer import Issuer
from ports import Ports
from processes import wait_for
from production import ProductionTest, events
from tenant import Tenant
from valid_requests import CLUSTER_NAME, NEW_NAME, VERSION

FIRST_SEED, _, LAST_SEED = os.environ.get("TRIREME_SEEDS", "1").partition("..")
SEEDS = range(int(FIRST_SEED), int(LAST_SEED or FIRST_SEED) + 1)
COMMANDS_PER_SEED = 15

MISTYPED = {"josé": "non-ASCII", "\u200b": "non-ASCII", "\r": "control character"}
# Each field gets one text of each kind. A lone surrogate stands for an invalid byte.
KINDS = {
    "empty": [""],
    "non-ASCII": ["josé", "\u200b", "\ufeff%s%n", "/../\u2028", "\U0001f6a3=\"'\\(*"],
    "control": ["\0", "\r", "\n", "\r\ninjected: yes", "\x1b[2J", "\x7f"],
    "invalid": ["\udcff", "\udcc3", "\udcc0\udc80", "\udced\udca0\udc80", "\udc80"],
    # A message that quotes the start of such a text may cut a character in two.
    "long": ["€" * 70, "€" * 400, "€" * 3_000, "x" * 300, "x" * 20_000, "9" * 200],
}
# The libraries read these, so the server's sources do not name them.
STANDARD_HEADERS = """:method :path :scheme accept-encoding connection te
    transfer-encoding access-control-request-method grpc-timeout grpc-encoding
    grpc-accept-encoding grpc-trace-bin"""
WHO_AM_I = "/trireme.v1.Access/GetCallerIdentity"
IN_JSON_API = re.compile(
    "/trireme.v1.(?!Repl|.*(Subscribe|RecordsStream|RestoreStream))"
)
UNREADABLE = re.compile(r"'(\S+)' contains invalid UTF-8 data when serializing")


def lateness(example):
    """Operations that can make others fail come after them."""
    late = (
        "Encryption|Retention|RecordSize|StreamMode|Monitoring|firehose:Put",
        "Delete|Deregister|Leave",
        "Delete(Stream|Registry|Database|User|Table|Schema)$|Replication",
    )
    return [bool(re.search(one, example.operation)) for one in reversed(late)]


def example_commands():
    """The examples of --help that end by themselves, and name no host or path."""
    manual = (text_fields.ROOT / "docs/reference/cli.md").read_text()
    groups = "stream|shard|consumer|group|queue|channel|schema|key|context|get|put"
    lines = re.findall(rf"(?m)^trireme ((?:{groups}) \S+ [^\[/\\|$<>&\n]+)$", manual)
    lasting = re.compile("--wait|--watch|--endpoint|queue (work|receive)")
    return [shlex.split(line) for line in lines if not lasting.search(line)]


class OutsideTextTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        # Thousands of calls would each wait for the delay between zones.
        cluster = cls.cluster = cls.new_cluster(round_trip_ms=0)
        issuer = Issuer(valid_requests.ISSUER, cluster.directory)
        cluster.settings |= {
            "cluster": CLUSTER_NAME,
            "oidc_issuers": [{"issuer": issuer.name, "jwks_file": str(issuer.key_set)}],
            "firehose": {"http_endpoints": [{"url": valid_requests.ENDPOINT_URL}]},
        }
        cls.start_empty_cluster()

    @classmethod
    def start_empty_cluster(cls):
        cls.cluster.start()
        for stream in ("orders", "witness"):  # The CLI's examples use the first.
            cls.cluster.root.text("stream create", stream, "--shards", 1, "--wait")

    def setUp(self):
        super().setUp()
        self.node = self.cluster.nodes[0]
        self.root = self.root.through(self.node)
        self.chance = random.Random()
        self.ports = Ports(self.node, self.chance)
        self.addCleanup(self.ports.close)
        self.numbers = itertools.count()

    def seeds(self):
        for seed in SEEDS:
            print(f"seed {seed}", flush=True)
            self.chance.seed(seed)
            yield seed

    def changes(self, all_kinds=True):
        """Functions that each put a text of one kind into a valid value."""
        for texts in self.chance.sample(
            [*KINDS.values()], len(KINDS) if all_kinds else 1
        ):
            text = self.chance.choice(texts)
            place = self.chance.choice([None, 0, 1, self.chance.random()])

            def change(valid, text=text, place=place):
                if place is None or not text:
                    return text
                index = round(len(valid) * place)
                return valid[:index] + text + valid[index:]

            yield change

    def send(self, call, key, headers=None):
        """Returns the response's status, or None if the request was reset."""
        response = call.send(key, headers)
        problem = None
        if response.status is None:
            probe = self.ports.plain("GET", {"path": ["healthz"]})
            if probe.send(None).status != 200:
                problem = "the node has died"
        elif response.status == 500:
            problem = f"an internal error, {response.body}"
        elif b"\ninjected" in response.head and response.head.startswith(b"HTTP"):
            problem = "the request has added a header to its response"
        elif b"content-type: application/json" in response.head:
            if response.body.decode(errors="replace").encode() != response.body:
                problem = "the response is not UTF-8"
        if problem:
            sent = (key and key.id, headers, call.headers, call.body)
            self.fail(f"{problem}: " + ", ".join(f"{one!a:.1000}" for one in sent))
        return response.status

    def send_headers(self, stream):
        ports, key = self.ports, self.root.key
        put, *_, loads = (one.request for one in valid_requests.plain_examples(stream))
        calls = [
            ports.grpc(WHO_AM_I, {}),
            ports.grpc("/trireme.v1.Replication/Ask", {}),
            ports.api(WHO_AM_I, {}),
            ports.aws("kinesis:DescribeLimits", {}),
        ]
        # These go to the same ports, so each header gets only one kind of text.
        others = [
            ports.api(WHO_AM_I, {}, "operations/2"),
            ports.aws("kinesis:DescribeLimits", {}, "aws/2"),
            ports.form("sts", {"Action": "GetCallerIdentity"}),
            ports.plain("POST", put),
            ports.plain("OPTIONS", put),
            ports.plain("GET", loads),
        ]
        names = sorted(text_fields.header_names() | set(STANDARD_HEADERS.split()))
        temporary = dataclasses.replace(key, session_token="trireme-session.")
        for call in calls + others:
            for name in names:
                for change in self.changes(all_kinds=call in calls):
                    value = change(call.headers.get(name, ""))
                    self.send(call, self.chance.choice([key, None]), {name: value})
            for change in self.changes():
                self.send(call, key, {change("name") or "-": "value"})
            for field, valid in dataclasses.asdict(temporary).items():
                for change in self.changes():
                    changed = dataclasses.replace(temporary, **{field: change(valid)})
                    self.send(call, changed)

    def send_fields_of(self, make_call, example):
        # The JSON API passes its requests on to gRPC, which gets all kinds.
        all_kinds = make_call != self.ports.api
        version = 1
        for path in example.paths:
            for index, change in enumerate(self.changes(all_kinds)):
                text = json.dumps(example.changed(path, change))
                text = text.replace(NEW_NAME, f"name-{next(self.numbers)}")
                request = json.loads(text.replace(VERSION, str(version)))
                call = make_call(example.operation, request)
                version += self.send(call, self.root.key) == 200
                if index == 0:
                    self.send(call, None)

    def send_fields(self, tenant):
        ports = self.ports
        rpcs = list(valid_requests.grpc_examples(tenant))
        work = [
            *((ports.grpc, one) for one in rpcs),
            *((ports.api, one) for one in rpcs if IN_JSON_API.match(one.operation)),
            *((ports.aws, one) for one in valid_requests.aws_examples(tenant)),
            *((ports.form, one) for one in valid_requests.form_examples()),
            *((ports.plain, one) for one in valid_requests.plain_examples(tenant.name)),
        ]
        self.chance.shuffle(work)
        for make_call, example in sorted(work, key=lambda pair: lateness(pair[1])):
            self.send_fields_of(make_call, example)

    def assert_all_nodes_serve(self):
        for node in self.cluster.nodes:
            client = self.root.through(node)
            lines = self.put("witness", events(1, first=next(self.numbers)), client)
            self.assertIn(lines[0], self.stored("witness", client))
            client.metrics()

    def stop_all_nodes(self):
        """It raises if one of the processes had crashed."""
        self.ports.close()
        self.cluster.stop()

    def test_no_request_harms_a_node(self):
        for seed in self.seeds():
            if seed != SEEDS[0]:
                # The resources of many seeds would exceed the cluster's quotas.
                self.stop_all_nodes()
                for node in self.cluster.nodes:
                    node.wipe()
                self.start_empty_cluster()
            tenant = Tenant(self, f"tenant-{seed}")
            self.send_headers(tenant.name)
            self.send_fields(tenant)
            self.assert_all_nodes_serve()
            self.stop_all_nodes()
            self.cluster.start()
            self.assert_all_nodes_serve()
            for node in self.cluster.nodes:
                # Protobuf writes such a message, but nobody can parse it.
                log = node.log.read_text(errors="replace")
                self.assertEqual(set(UNREADABLE.findall(log)), set())

    def test_a_mistyped_sign_in_is_unauthorized(self):
        key = self.root.key
        call = self.ports.api(WHO_AM_I, {})
        for text in MISTYPED:
            self.assertEqual(self.send(call, Key(key.id + text, key.secret)), 401)
            self.assertEqual(self.send(call, Key(key.id, key.secret + text)), 401)
        self.assertEqual(self.send(call, key), 200)

    def test_a_name_cannot_add_a_line_to_the_log_or_to_a_table(self):
        for group, lease_ms in ("silent", 1000), ("patient", 3_600_000):
            self.root.api(
                "ConsumerGroups/JoinConsumerGroup",
                stream_name="witness",
                group_name=group,
                worker_id="a\r\nforged\x1b[2J é",
                settings={"lease_duration_ms": lease_ms},
            )
        table = self.root.local(
            "group describe",
            *("witness", "patient", "--endpoint", f"https://{self.node.address}"),
            *("--tls-ca", self.cluster.authority),
        )
        self.assertIn(r"a\r\nforged\x1b[2J é", table)

        def logged():
            logs = b"".join(node.log.read_bytes() for node in self.cluster.nodes)
            return re.search(rb"(?s)removing worker '([^']*forged.*?)'", logs)

        name = wait_for("the worker's removal", logged)[1].decode()
        self.assertEqual(name, r"a\r\nforged\x1b[2J é")

    def command(self, *words, stdin="", **variables):
        """The exit code and the error output. A crash has a negative code."""
        done = subprocess.run(
            [self.root.program, *self.root.connection_flags("30s"), *words],
            env={**self.root.environment(), **variables},
            input=as_bytes(stdin),
            cwd=self.cluster.directory,
            capture_output=True,
            timeout=COMMAND_SECONDS,
            check=False,
        )
        errors = done.stderr.decode(errors="replace")
        self.assertGreaterEqual(done.returncode, 0, f"{words!a} {errors}")
        self.assertNotIn(self.root.key.secret, errors)
        return done.returncode, errors

    def test_the_cli_names_the_mistyped_part_of_a_key(self):
        key = self.root.key
        parts = [
            ("AWS_ACCESS_KEY_ID", key.id, "access key ID", 2),
            ("AWS_SESSION_TOKEN", "trireme-session.a", "session token", 2),
            ("AWS_SECRET_ACCESS_KEY", key.secret, "secret access key", 1),
        ]
        for variable, valid, name, expected in parts:
            for text, cause in MISTYPED.items():
                code, errors = self.command("whoami", **{variable: valid + text})
                self.assertEqual(code, expected)
                self.assertRegex(errors, f"the {name} has .*{cause}")
        _, errors = self.command("whoami", AWS_ACCESS_KEY_ID="x" * 10_000)
        self.assertIn("the limit is 4096", errors)
        _, errors = self.command("login", stdin=f"josé\n{key.secret}\n")
        self.assertIn("the access key ID has", errors)

    def test_login_reads_windows_files_and_half_a_key_is_an_error(self):
        key = self.root.key
        saved = {"TRIREME_CONTEXTS": str(self.cluster.directory / "windows.json")}
        self.assertEqual(self.command("context", "save", "first", **saved), (0, ""))
        text = (
            f"\ufeffexport AWS_ACCESS_KEY_ID={key.id}\r\n"
            f"export AWS_SECRET_ACCESS_KEY={key.secret}\r\n"
        )
        for encoding in ("utf-8", "utf-16-le", "utf-16-be"):
            login = ("--context", "first", "login")
            code, errors = self.command(*login, stdin=text.encode(encoding), **saved)
            self.assertEqual(code, 0, errors)
        done = subprocess.run(
            [self.root.program, "whoami"],
            env={**saved, "AWS_SECRET_ACCESS_KEY": "of another user"},
            capture_output=True,
            check=False,
        )
        self.assertEqual(done.returncode, 2)
        self.assertIn(b"only one of AWS_ACCESS_KEY_ID and", done.stderr)

    def test_an_error_in_the_contexts_file_does_not_show_its_secret(self):
        path = self.cluster.directory / "broken.json"
        path.write_text(f'{{"secret_access_key": "{self.root.key.secret}\r"}}')
        _, errors = self.command("context", "list", TRIREME_CONTEXTS=str(path))
        self.assertRegex(errors, "line 1, column .* control character")

    def test_no_argument_crashes_the_cli(self):
        commands = example_commands()
        for _ in self.seeds():
            for words in self.chance.sample(commands, COMMANDS_PER_SEED):
                values = [n for n in range(2, len(words)) if words[n][0] != "-"]
                index = self.chance.choice(values or [1])
                (change,) = self.changes(all_kinds=False)
                value = change(words[index]).replace(
                    "\0", "\1"
                )  # No argument can have a NUL.
                _, errors = self.command(*words[:index], value, *words[index + 1 :])
                self.assertNotRegex(errors, "json.exception|filesystem error")

    def test_a_configuration_that_is_not_utf8_is_rejected(self):
        path = self.cluster.directory / "latin-1.yaml"
        keys = ("cluster", "zone", "advertise", "peer_advertise", "region")
        configuration = self.node.configuration() | dict.fromkeys(keys, "é:1")
        path.write_text(json.dumps(configuration, ensure_ascii=False), "latin-1")
        done = subprocess.run(
            [self.node.program, "--config", path, "--check-config"],
            capture_output=True,
            check=False,
        )
        rejected = re.findall(rb"(\w+) is not valid UTF-8", done.stderr)
        self.assertCountEqual(rejected, map(str.encode, keys))


if __name__ == "__main__":
    unittest.main()
