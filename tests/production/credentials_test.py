"""Temporary credentials, and the secrets and certificates on disk."""

import datetime
import functools
import http.server
import json
import signal
import ssl
import stat
import threading
import time
import unittest

from clients import CallError, Client, Key
from deployment import allow, deny, new_master_key, policy_of
from issuer import AUDIENCE, SUBJECT, Issuer, openssl
from processes import free_port, wait_for
from production import ProductionTest, arn, covers, events, shard_id

ROLES = "arn:aws:iam::000000000000:role"


def serve_directory(directory, certificates):
    handler = functools.partial(
        http.server.SimpleHTTPRequestHandler, directory=directory
    )
    server = http.server.HTTPServer(("127.0.0.1", free_port()), handler)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificates / "node-1.crt", certificates / "node-1.key")
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"https://127.0.0.1:{server.server_port}"


class TemporaryCredentialsTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        cluster = cls.cluster = cls.new_cluster()
        cls.local = Issuer("https://kubernetes.test", cluster.directory)
        cls.remote = Issuer("https://ci.test", cluster.directory)
        url = serve_directory(cluster.directory, cluster.certificates)
        cluster.settings["oidc_issuers"] = [
            {"issuer": cls.local.name, "jwks_file": str(cls.local.key_set)},
            {
                "issuer": cls.remote.name,
                "jwks_url": f"{url}/{cls.remote.key_set.name}",
                "ca": str(cluster.authority),
            },
            {
                "issuer": "https://broken.test",
                "jwks_url": f"{url}/missing",
                "ca": str(cluster.authority),
            },
        ]
        cluster.start()

    def put_role(self, name, *options, issuer=None, subject=SUBJECT, admin=None):
        trust = (
            "--issuer",
            (issuer or self.local).name,
            "--audience",
            AUDIENCE,
            "--subject",
            subject,
        )
        made = (admin or self.root).cli("role put", name, *trust, *options)
        for node in self.cluster.running():
            self.root.through(node).cli("role list")
        return made["Arn"]

    def log_in(self, role, token, name="pod", **fields):
        response = Client(self.cluster, None).form(
            "sts:AssumeRoleWithWebIdentity",
            Version="2011-06-15",
            RoleArn=role,
            RoleSessionName=name,
            WebIdentityToken=token,
            **fields,
        )
        key = Key(
            *(
                response[name]
                for name in ("AccessKeyId", "SecretAccessKey", "SessionToken")
            )
        )
        return Client(self.cluster, key)

    @covers("role put", "role list", "role delete")
    def test_a_session_works_on_every_port_until_its_role_is_gone(self):
        stream = self.new_stream("orders")
        admin = self.user(
            allow("trireme:PutRole", "trireme:ListUsers", "trireme:DeleteUser")
        )
        options = ("--role", "produce:orders", "--role", "consume:orders")
        role = self.put_role(
            "ingest", *options, subject="system:serviceaccount:shop:*", admin=admin
        )
        self.assertIn(role, [one["Arn"] for one in admin.cli("role list")["Roles"]])
        session = self.log_in(role, self.local.token() + "\n")
        identity = "arn:aws:sts::000000000000:assumed-role/ingest/pod"
        lines = self.put(stream, events(500), session)
        self.cluster.nodes[1].stop()
        self.cluster.nodes[1].start()
        self.cluster.wait_until_healthy()
        self.move_shard(stream, 0)
        for node in self.cluster.nodes:
            here = session.through(node)
            self.assertEqual(here.form("sts:GetCallerIdentity")["Arn"], identity)
            self.assertEqual(here.rpc("Access/GetCallerIdentity")["arn"], identity)
            self.assertEqual(
                len(here.aws("kinesis:ListShards", StreamName=stream)["Shards"]), 64
            )
            self.assertCountEqual(self.stored(stream, here), lines)
        with self.assertRaisesRegex(CallError, f"{identity} is not authorized"):
            session.aws("kinesis:DeleteStream", StreamName=stream)
        audit = "".join(
            path.read_text() for path in self.cluster.directory.glob("audit-*")
        )
        entries = [json.loads(line) for line in audit.splitlines()]
        actions = {one["action"] for one in entries if one.get("subject") == SUBJECT}
        self.assertLessEqual(
            {"sts:AssumeRoleWithWebIdentity", "kinesis:DeleteStream"}, actions
        )
        self.assertNotIn(session.key.session_token, audit)

        subscribe = {
            "stream_arn": arn(stream),
            "shard_id": shard_id(1),
            "starting_position": {"type": "LATEST"},
        }
        with session.stream("Records/SubscribeToShard", **subscribe) as subscription:
            subscription.end_requests()
            next(subscription)
            admin.text("role delete", "ingest")
            with self.assertRaisesRegex(CallError, "^UNAUTHENTICATED.*deleted"):
                list(subscription)
        self.put_role("ingest", *options)
        with self.assertRaisesRegex(CallError, "^UnrecognizedClient"):
            session.aws("kinesis:ListShards", StreamName=stream)

    def test_a_policy_revokes_sessions_by_name_or_by_age(self):
        def put_role(condition):
            revocation = [deny("*:*", Condition=condition)] if condition else []
            policy = policy_of(allow("DescribeLimits"), *revocation)
            return self.put_role("batch", "--policy", policy)

        def works(client):
            try:
                return bool(client.aws("kinesis:DescribeLimits"))
            except CallError as error:
                self.assertRegex(str(error), "explicit deny")
                return False

        role = put_role(None)
        old, other = (
            self.log_in(role, self.local.token(), name) for name in ("old", "other")
        )
        put_role({"StringLike": {"aws:userid": "*:old"}})
        self.assertEqual([works(old), works(other)], [False, True])
        user_id = other.form("sts:GetCallerIdentity")["UserId"]
        put_role({"StringEquals": {"aws:userid": user_id}})
        self.assertEqual([works(old), works(other)], [True, False])

        now = datetime.datetime.now(datetime.UTC).isoformat()
        before_now = {"DateLessThan": {"aws:TokenIssueTime": now}}
        put_role(before_now)
        new = self.log_in(role, self.local.token(), "old")
        # A long-term key has no such time.
        user = self.user(allow("DescribeLimits"), deny("*:*", Condition=before_now))
        self.assertEqual(
            list(map(works, (old, other, new, user))), [False, False, True, True]
        )

    def test_a_role_limits_the_duration_of_its_sessions(self):
        role = self.put_role("brief", "--role", "view")
        with self.assertRaisesRegex(CallError, "^ValidationError.*at most 3600"):
            self.log_in(role, self.local.token(), DurationSeconds=3601)
        self.put_role("brief", "--role", "view", "--max-session-duration", 43_200)
        self.log_in(role, self.local.token(), DurationSeconds=43_200)
        role = self.put_role("brief", "--role", "view", "--max-session-duration", 1000)
        self.put_role("brief", "--role", "view")  # It keeps the limit.
        roles = {one["RoleName"]: one for one in self.root.cli("role list")["Roles"]}
        self.assertEqual(roles["brief"]["MaxSessionDuration"], 1000)
        self.log_in(role, self.local.token(), DurationSeconds=1000)
        with self.assertRaisesRegex(
            CallError, "^ValidationError.*1001.*1000.*MaxSessionDuration"
        ):
            self.log_in(role, self.local.token(), DurationSeconds=1001)
        response = Client(self.cluster, None).form(
            "sts:AssumeRoleWithWebIdentity",
            RoleArn=role,
            RoleSessionName="pod",
            WebIdentityToken=self.local.token(),
        )
        end = datetime.datetime.fromisoformat(response["Expiration"])
        self.assertLessEqual(end.timestamp(), time.time() + 1000)

    def test_a_node_without_the_master_key_asks_a_session_to_retry(self):
        node = self.cluster.nodes[0]
        role = self.put_role("locked", "--role", "view")
        session = self.log_in(role, self.local.token()).through(node)

        def load(keys):
            reloads = node.log.read_text().count("wraps data keys")
            self.cluster.master_keys.write_text(keys)
            node.signal(signal.SIGHUP)
            wait_for(
                "the reload",
                lambda: node.log.read_text().count("wraps data keys") > reloads,
            )

        self.addCleanup(load, self.cluster.master_keys.read_text())
        load(new_master_key())
        login = functools.partial(
            Client(self.cluster, None).through(node).form,
            RoleArn=role,
            RoleSessionName="pod",
            WebIdentityToken=self.local.token(),
        )
        for call, name, error in (
            (session.rpc, "Streams/DescribeLimits", "UNAVAILABLE"),
            (session.aws, "kinesis:DescribeLimits", "ServiceUnavailable"),
            (session.form, "sts:GetCallerIdentity", "ServiceUnavailable"),
            (login, "sts:AssumeRoleWithWebIdentity", "ServiceUnavailable"),
        ):
            with self.assertRaisesRegex(CallError, f"^{error}.*not have master key"):
                call(name)

    @covers("Access/PutRole")
    def test_a_session_ends_when_its_subject_is_no_longer_trusted(self):
        admin = self.user(allow("trireme:PutRole")).through(self.cluster.nodes[0])

        def trust(subject):
            rule = {"issuer": self.local.name, "audience": AUDIENCE, "subject": subject}
            policy = policy_of(allow("DescribeLimits"))
            return admin.rpc(
                "Access/PutRole", user_name="job", policy=policy, trust_rules=[rule]
            )["role_arn"]

        session = self.log_in(trust(SUBJECT), self.local.token("ES256")).through(
            self.cluster.nodes[0]
        )
        trust("system:*")
        session.aws("kinesis:DescribeLimits")
        forged = Client(
            self.cluster, Key(session.key.id, "x" * 40, session.key.session_token)
        )
        with self.assertRaisesRegex(CallError, "^InvalidSignature"):
            forged.aws("kinesis:DescribeLimits")
        with self.assertRaisesRegex(CallError, "^UNAUTHENTICATED"):
            forged.rpc("Streams/DescribeLimits")
        trust("somebody-else")
        with self.assertRaisesRegex(CallError, "no longer trusts"):
            session.aws("kinesis:DescribeLimits")

    def test_wrong_tokens_and_requests_are_rejected(self):
        role = self.put_role("strict", "--role", "view")
        issuer, now = self.local, int(time.time())
        header, _, signature = issuer.token().split(".")
        altered = f"{header}.{issuer.token(extra=1).split('.')[1]}.{signature}"
        cases = [
            ("ExpiredTokenException", role, issuer.token(exp=now - 1), {}),
            ("InvalidIdentityToken.*before", role, issuer.token(nbf=now + 600), {}),
            ("InvalidIdentityToken.*audience", role, issuer.token(aud="other"), {}),
            ("InvalidIdentityToken.*algorithm", role, issuer.token("none"), {}),
            ("InvalidIdentityToken.*algorithm", role, issuer.token("HS256"), {}),
            ("InvalidIdentityToken.*JSON Web Token", role, "A===.A.A", {}),
            ("InvalidIdentityToken.*signature", role, altered, {}),
            (
                "InvalidIdentityToken.*signature",
                role,
                self.remote.token(iss=issuer.name),
                {},
            ),
            (
                "InvalidIdentityToken.*oidc_issuers",
                role,
                issuer.token(iss="https://other.test"),
                {},
            ),
            (
                "IDPCommunicationError",
                role,
                issuer.token(iss="https://broken.test"),
                {},
            ),
            ("AccessDenied", role, issuer.token(sub="intruder"), {}),
            ("AccessDenied", role, self.remote.token(), {}),
            ("AccessDenied", f"{ROLES}/root", issuer.token(), {}),
            (
                "ValidationError.*900 to 43200",
                role,
                issuer.token(),
                {"DurationSeconds": 899},
            ),
            (
                "ValidationError.*session policies",
                role,
                issuer.token(),
                {"Policy": "{}"},
            ),
        ]
        for error, role_arn, token, fields in cases:
            with self.subTest(error), self.assertRaisesRegex(CallError, f"^{error}"):
                self.log_in(role_arn, token, **fields)
        metrics = self.root.metrics()
        self.assertEqual(
            metrics['trireme_issuer_keys_failing{issuer="https://broken.test"}'], 1
        )
        self.assertEqual(
            metrics['trireme_issuer_keys_failing{issuer="https://ci.test"}'], 0
        )

    def test_keys_that_an_issuer_rotates_are_followed(self):
        for name, issuer in (("from-file", self.local), ("from-url", self.remote)):
            role = self.put_role(name, "--role", "view", issuer=issuer)
            old = issuer.token()
            self.log_in(role, old)
            issuer.rotate()
            new = issuer.token()

            def accepts(token, role=role):
                try:
                    return self.log_in(role, token)
                except CallError as error:
                    self.assertRegex(str(error), "^InvalidIdentityToken")
                    return None

            wait_for("the new key", functools.partial(accepts, new))
            self.assertIsNone(accepts(old))

        self.addCleanup(self.local.rotate)
        self.local.key_set.write_text('{"keys": []}')
        self.assertIsNone(accepts(self.local.token(), f"{ROLES}/from-file"))

    def test_a_role_for_an_unknown_issuer_gives_a_warning(self):
        trust = ("--issuer", self.local.name + "/", "--audience", "a", "--subject", "s")
        done = self.root.attempt("role put", "lost", "--role", "view", *trust)
        self.assertIn("is not in this node's oidc_issuers", done.stderr)

    def test_other_services_are_named_in_the_error(self):
        user = self.user(roles=["view"])
        self.assertEqual(user.form("sts:GetCallerIdentity")["UserId"], user.name)
        with self.assertRaisesRegex(CallError, "^InvalidAction.*STS.*GetSessionToken"):
            user.form("sts:GetSessionToken")
        with self.assertRaisesRegex(CallError, "the AWS service 'sns'"):
            user.form("sns:ListTopics")
        with self.assertRaisesRegex(CallError, "the AWS service 'logs'"):
            user.aws("logs:DescribeLogGroups")


class SecretsTest(ProductionTest):
    def test_files_are_private_and_older_ones_become_so(self):
        self.put(self.new_stream("private"), events(10))
        node = self.cluster.nodes[2]

        def exposed():
            node.stop()
            paths = [node.data, *node.data.rglob("*")]
            return paths, [
                path for path in paths if stat.S_IMODE(path.stat().st_mode) & 0o077
            ]

        paths, found = exposed()
        self.assertEqual(found, [])
        for path in [*paths, self.cluster.master_keys]:
            path.chmod(0o755 if path.is_dir() else 0o644)
        node.start()
        self.cluster.wait_until_healthy()
        self.assertEqual(exposed()[1], [])
        self.assertEqual(stat.S_IMODE(self.cluster.master_keys.stat().st_mode), 0o640)
        node.start()
        self.cluster.wait_until_healthy()

    def test_secrets_are_wrapped_and_survive_a_new_master_key(self):
        cluster = self.cluster
        user = self.user(roles=["view"])
        self.assertEqual(self.on_disk([user.key.id, user.key.secret]), {user.key.id})

        def locked(node):
            return self.root.through(node).metrics()[
                'trireme_access_secrets{state="locked"}'
            ]

        def load(keys, nodes):
            cluster.master_keys.write_text(keys)
            for node in nodes:
                reloads = node.log.read_text().count("wraps data keys")
                node.signal(signal.SIGHUP)
                wait_for(
                    "the reload",
                    lambda node=node, reloads=reloads: (
                        node.log.read_text().count("wraps data keys") > reloads
                    ),
                )

        old, new = cluster.master_keys.read_text(), new_master_key()
        first = cluster.nodes[0]
        load(new, [first])
        self.assertGreater(locked(first), 0)
        other = self.root.through(cluster.nodes[1])
        reported = 'trireme_node_locked_secrets{node="1"}'
        wait_for("the report", lambda: other.metrics()[reported] > 0)
        checked = other.attempt("cluster status", "--check")
        self.assertRegex(checked.stdout + checked.stderr, "node 1 .*lacks the master")
        with self.assertRaisesRegex(CallError, "^UNAVAILABLE.*not have master key"):
            user.through(first).rpc("Streams/DescribeLimits")
        load(new + old, cluster.nodes)
        self.assertGreater(
            self.root.cli("cluster rewrap-keys")["RewrappedSecretCount"], 0
        )
        for node in cluster.nodes:
            self.root.through(node).cli("key list")
        load(new, cluster.nodes)
        for node in cluster.nodes:
            self.assertEqual(locked(node), 0)
            self.assertIn(
                "ShardLimit", user.through(node).aws("kinesis:DescribeLimits")
            )

    def test_an_expired_certificate_does_not_replace_a_valid_one(self):
        node = self.cluster.nodes[0]
        root = self.root.through(node)
        directory = self.cluster.certificates
        certificate = directory / "node-1.crt"
        valid = certificate.read_bytes()
        self.addCleanup(certificate.write_bytes, valid)
        not_after = (
            openssl("x509", "-noout", "-enddate", stdin=valid)
            .decode()
            .strip()
            .split("=")[1]
        )
        expires = ssl.cert_time_to_seconds(not_after)
        key = directory / "node-1.key"
        request = openssl("req", "-new", "-key", key, "-subj", "/CN=expired")
        authority = ("-CA", directory / "ca.crt", "-CAkey", directory / "ca.key")
        certificate.write_bytes(
            openssl("x509", "-req", *authority, "-days", 0, stdin=request)
        )
        wait_for(
            "the error",
            lambda: node.log.read_text().count("the new certificate expired on") >= 4,
        )
        # Each of these calls makes a new connection.
        root.rpc("Streams/DescribeLimits")
        root.aws("kinesis:DescribeLimits")
        metrics = root.metrics()
        for name in ("tls", "peer_tls", "kinesis.tls", "operations.tls"):
            self.assertEqual(
                metrics[
                    f'trireme_certificate_expiry_timestamp_seconds{{certificate="{name}"}}'
                ],
                expires,
            )
        status = self.root.through(self.cluster.nodes[1]).cli("cluster status")
        shown = {
            one["Name"]: one["Expires"] for one in status["Nodes"][0]["Certificates"]
        }
        self.assertEqual(
            shown["tls"], time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(expires))
        )
        self.assertIn("peer_tls.ca", shown)


if __name__ == "__main__":
    unittest.main()
