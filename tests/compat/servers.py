"""The servers that a client program is run against."""

import base64
import json
import os
import subprocess
import sys
import urllib.error
import urllib.request

# Debian's, like the interpreter's.
import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

sys.path.append(os.path.join(os.path.dirname(__file__), "..", "production"))

from deployment import Cluster, allow, policy_of  # noqa: E402
from issuer import AUDIENCE, SUBJECT, Issuer  # noqa: E402
from processes import die_with_parent, free_port, wait_for  # noqa: E402

START_SECONDS = 60
STOP_SECONDS = 10
LOG_TAIL_BYTES = 8000
KEYS = {
    "AWS_ACCESS_KEY_ID": "compat",
    "AWS_SECRET_ACCESS_KEY": "compat-secret",
    "AWS_REGION": "us-east-1",
    "AWS_DEFAULT_REGION": "us-east-1",
}


def free_ports(count):
    return [free_port() for _ in range(count)]


def write_keys(folder):
    """A file of access keys: the clients' own."""
    path = os.path.join(folder, "access-keys")
    with open(path, "w") as file:
        file.write(
            "%s %s\n" % (KEYS["AWS_ACCESS_KEY_ID"], KEYS["AWS_SECRET_ACCESS_KEY"])
        )
    return path


def call(console, method, request, keys=KEYS):
    """The API in JSON, at a port for operations."""
    identity = "%s:%s" % (keys["AWS_ACCESS_KEY_ID"], keys["AWS_SECRET_ACCESS_KEY"])
    asked = urllib.request.Request(
        "%s/api/trireme.v1.%s" % (console, method),
        data=json.dumps(request).encode(),
        headers={
            "Authorization": "Basic " + base64.b64encode(identity.encode()).decode()
        },
    )
    with urllib.request.urlopen(asked) as answer:
        return json.load(answer)


class Process:
    """One server, from its start to its end."""

    def __init__(self, program, folder, name, arguments, environment=None):
        self.name = name
        self.log_path = os.path.join(folder, name + ".log")
        self.log = open(self.log_path, "ab")
        self.process = subprocess.Popen(
            [program, *arguments],
            stdout=self.log,
            stderr=subprocess.STDOUT,
            stdin=subprocess.DEVNULL,
            preexec_fn=die_with_parent,
            env={**os.environ, **(environment or {})},
        )

    def check_running(self):
        if self.process.poll() is not None:
            raise RuntimeError(
                "%s ended with code %d" % (self.name, self.process.returncode)
            )

    def ask_to_stop(self):
        self.process.terminate()

    def stop(self):
        """Its exit code, once it was asked to."""
        try:
            self.process.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        self.log.close()
        return self.process.returncode

    def print_log(self):
        with open(self.log_path, "rb") as log:
            log.seek(0, os.SEEK_END)
            log.seek(max(0, log.tell() - LOG_TAIL_BYTES))
            text = log.read().decode("utf-8", "replace")
        print(
            "--- the end of %s:\n%s---" % (os.path.basename(self.log_path), text),
            flush=True,
        )


def kinesis_answers(port):
    client = boto3.client(
        "kinesis",
        endpoint_url="http://127.0.0.1:%d" % port,
        region_name=KEYS["AWS_REGION"],
        aws_access_key_id=KEYS["AWS_ACCESS_KEY_ID"],
        aws_secret_access_key=KEYS["AWS_SECRET_ACCESS_KEY"],
        config=Config(
            connect_timeout=2, read_timeout=2, retries={"total_max_attempts": 1}
        ),
    )
    try:
        client.list_streams()
        return True
    except (BotoCoreError, ClientError):
        # It does not listen yet, or listens and has no leaders yet.
        return False


def wait_until(what, condition, processes):
    def holds():
        for process in processes:
            process.check_running()
        return condition()

    wait_for(what, holds, START_SECONDS)


class DevServer:
    """`triremed --dev`: one process, whose endpoint takes TLS as well."""

    def __init__(self, triremed, folder, name, flags, channels=None, environment=None):
        grpc, port, operations = free_ports(3)
        self.port = port
        self.grpc = "127.0.0.1:%d" % grpc
        self.endpoint = "http://127.0.0.1:%d" % port
        self.tls = "https://127.0.0.1:%d" % port
        self.console = "http://127.0.0.1:%d" % operations
        self.start = lambda: Process(
            triremed,
            folder,
            name,
            [
                "--dev",
                "--data-dir",
                os.path.join(folder, name),
                "--listen",
                self.grpc,
                "--kinesis-listen",
                "127.0.0.1:%d" % port,
                "--operations-listen",
                "127.0.0.1:%d" % operations,
                "--channels",
                channels or os.path.join(folder, "buckets"),
                *flags,
            ],
            environment,
        )
        self.processes = [self.start()]

    def restart(self):
        self.processes[0].stop()
        self.processes[0] = self.start()
        self.wait_until_ready()

    def wait_until_ready(self):
        wait_until(
            "the Kinesis endpoint's first answer",
            lambda: kinesis_answers(self.port),
            self.processes,
        )


class Minio(Process):
    """A real S3 server."""

    KEY_ID, SECRET = "channels", "only-for-this-test"
    KMS_KEY = "lake"

    def __init__(self, program, folder):
        address = "127.0.0.1:%d" % free_port()
        self.url = "http://" + address
        objects = os.path.join(folder, "objects")
        super().__init__(
            program,
            folder,
            "minio",
            ["server", "--quiet", "--address", address, objects],
            {
                "MINIO_ROOT_USER": self.KEY_ID,
                "MINIO_ROOT_PASSWORD": self.SECRET,
                "MINIO_KMS_SECRET_KEY": f"{self.KMS_KEY}:{'A' * 43}=",
                "MINIO_BROWSER": "off",
                "MINIO_UPDATE": "off",
            },
        )
        self.s3 = boto3.client(
            "s3",
            endpoint_url=self.url,
            region_name="us-east-1",
            aws_access_key_id=self.KEY_ID,
            aws_secret_access_key=self.SECRET,
            config=Config(s3={"addressing_style": "path"}),
        )

    def node_environment(self):
        return {
            "TRIREME_S3_ACCESS_KEY_ID": self.KEY_ID,
            "TRIREME_S3_SECRET_ACCESS_KEY": self.SECRET,
            "AWS_ENDPOINT_URL_S3": self.url,
            "AWS_REGION": "us-east-1",
        }

    def create_bucket(self, name):
        def is_created():
            try:
                self.s3.create_bucket(Bucket=name)
                return True
            except (BotoCoreError, ClientError):
                return False  # It does not listen yet.

        wait_until("MinIO to create the bucket " + name, is_created, [self])

    def objects(self, bucket, prefix):
        """Yields the key and the content of each object."""
        pages = self.s3.get_paginator("list_objects_v2").paginate(
            Bucket=bucket, Prefix=prefix
        )
        for page in pages:
            for key in (found["Key"] for found in page.get("Contents", [])):
                yield key, self.s3.get_object(Bucket=bucket, Key=key)["Body"].read()


def kcl_policy(stream, applications):
    """The permissions that AWS's guide lists for KCL 3 applications, and no more."""
    stream_arn = f"arn:aws:kinesis:us-east-1:000000000000:stream/{stream}"
    tables = [
        f"arn:aws:dynamodb:us-east-1:000000000000:table/{one}" for one in applications
    ]
    on_tables = (
        "CreateTable",
        "DescribeTable",
        "Scan",
        "GetItem",
        "PutItem",
        "UpdateItem",
        "DeleteItem",
    )
    on_tables = [f"dynamodb:{one}" for one in on_tables]
    metadata = [
        f"{one}-{kind}"
        for one in tables
        for kind in ("WorkerMetricStats", "CoordinatorState")
    ]
    return (
        allow(
            "DescribeStream",
            "DescribeStreamSummary",
            "RegisterStreamConsumer",
            on=stream_arn,
        ),
        allow("GetRecords", "GetShardIterator", "ListShards", on=stream_arn),
        allow(
            "SubscribeToShard", "DescribeStreamConsumer", on=f"{stream_arn}/consumer/*"
        ),
        allow(*on_tables, "dynamodb:UpdateTable", on=tables),
        allow(*on_tables, on=metadata),
        allow("dynamodb:Query", on=[f"{one}/index/*" for one in tables]),
        allow("cloudwatch:PutMetricData"),
    )


class Production:
    """The production profile. Each of the three URLs is on another node."""

    processes = ()  # The cluster stops its own.
    POLICY = (
        *(
            allow("kinesis:*", on=f"arn:aws:kinesis:*:*:stream/{name}")
            for name in ("compat-*", "absent", "orders", "totals")
        ),
        allow("dynamodb:*", on="arn:aws:dynamodb:*:*:table/*"),
        allow("ListStreams", "DescribeLimits", "cloudwatch:PutMetricData", "glue:*"),
        # Tests of applications move shards.
        allow("trireme:GetClusterStatus", "trireme:BalanceGroups"),
    )

    def __init__(self, triremed):
        self.cluster = Cluster(os.path.dirname(triremed))
        self.issuer = Issuer("https://kubernetes.test", self.cluster.directory)
        self.cluster.settings["oidc_issuers"] = [
            {"issuer": self.issuer.name, "jwks_file": str(self.issuer.key_set)}
        ]
        first, second, third = self.cluster.nodes
        self.endpoint = "https://" + first.kinesis_address
        self.tls = "https://" + second.kinesis_address
        self.console = "https://" + third.operations_address

    def add_tier(self):
        tier = self.cluster.directory / "tier"
        tier.mkdir()
        self.cluster.settings.update(tier=str(tier), local_retention="5s")

    def wait_until_ready(self):
        self.cluster.start()

    def web_identity(self):
        """The environment of a KCL worker that has a token and no key."""
        applications = ("compat-busy-polling", "compat-busy-fan-out")
        role = self.cluster.root.cli(
            "role put",
            "worker",
            *("--policy", policy_of(*kcl_policy("compat-busy", applications))),
            *(
                "--issuer",
                self.issuer.name,
                "--audience",
                AUDIENCE,
                "--subject",
                SUBJECT,
            ),
        )
        token = self.cluster.directory / "token"
        token.write_text(self.issuer.token())
        return {"AWS_ROLE_ARN": role["Arn"], "AWS_WEB_IDENTITY_TOKEN_FILE": str(token)}

    def client_environment(self):
        key = self.cluster.user(*self.POLICY).key
        authority = str(self.cluster.authority)
        store = self.cluster.directory / "truststore"
        subprocess.run(
            [
                "keytool",
                "-importcert",
                "-noprompt",
                "-file",
                authority,
                "-keystore",
                store,
                "-storepass",
                "changeit",
            ],
            check=True,
            capture_output=True,
        )
        return {
            "AWS_ACCESS_KEY_ID": key.id,
            "AWS_SECRET_ACCESS_KEY": key.secret,
            "COMPAT_WEB_IDENTITY": json.dumps(self.web_identity()),
            "AWS_CA_BUNDLE": authority,
            "SSL_CERT_FILE": authority,
            "JAVA_TOOL_OPTIONS": f"-Djavax.net.ssl.trustStore={store} "
            "-Djavax.net.ssl.trustStorePassword=changeit",
        }

    def close(self, print_logs):
        if print_logs:
            self.cluster.print_logs()
        self.cluster.close()


class TwoCells(Production):
    """Six nodes without a delay between them, which accept the key in KEYS.

    The endpoint and the console are on a node of the first cell, without TLS. The
    endpoint with TLS is on a node of the second.
    """

    def __init__(self, triremed):
        cluster = self.cluster = Cluster(os.path.dirname(triremed), round_trip_ms=0)
        with cluster.access_keys.open("a") as keys:
            print(KEYS["AWS_ACCESS_KEY_ID"], KEYS["AWS_SECRET_ACCESS_KEY"], file=keys)
        first = cluster.nodes[0]
        first.settings = {
            "kinesis": {"listen": first.kinesis_address},
            "operations": {"listen": first.operations_address},
        }
        self.endpoint = "http://" + first.kinesis_address
        self.console = "http://" + first.operations_address

    def wait_until_ready(self):
        self.cluster.start()
        self.tls = "https://" + self.cluster.add_cell(groups=8)[-1].kinesis_address

    def client_environment(self):
        return {}
