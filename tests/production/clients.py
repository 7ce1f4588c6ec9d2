"""One user's view of a cluster: the command line, gRPC and HTTPS."""

import base64
import contextlib
import copy
import dataclasses
import functools
import hashlib
import hmac
import http.client
import json
import os
import re
import select
import ssl
import subprocess
import time
import urllib.parse
from xml.etree import ElementTree

import surface
from connections import Connections
from processes import die_with_parent

COMMAND_SECONDS = 120
STATUS_NAMES = (
    "OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS "
    "PERMISSION_DENIED RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE "
    "UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS UNAUTHENTICATED"
)


AWS_TARGETS = {
    "kinesis": "Kinesis_20131202",
    "dynamodb": "DynamoDB_20120810",
    "glue": "AWSGlue",
    "cloudwatch": "GraniteServiceVersion20100801",
    "firehose": "Firehose_20150804",
    "logs": "Logs_20140328",
}


@functools.cache
def tls_context(authority):
    return ssl.create_default_context(cafile=authority)


def as_bytes(text):
    """Python keeps a byte that is not UTF-8 as a lone surrogate."""
    return text if isinstance(text, bytes) else text.encode(errors="surrogateescape")


def sha256(text):
    return hashlib.sha256(as_bytes(text)).hexdigest()


@dataclasses.dataclass(frozen=True)
class Key:
    id: str
    secret: str
    session_token: str = ""

    def token(self):
        """As docs/guides/grpc.md#authentication specifies it."""
        text = f"trireme-v1.{self.id}.{int(time.time())}.600"
        mac = hmac.new(as_bytes(self.secret), as_bytes(text), hashlib.sha256)
        session = self.session_token and f"~{self.session_token}"
        return f"{text}.{mac.hexdigest()}{session}"

    def sign(self, service, headers, body):
        """The headers of a POST to "/", with AWS's Signature Version 4."""
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        headers = {**headers, "x-amz-date": now}
        if self.session_token:
            headers["x-amz-security-token"] = self.session_token
        names = ";".join(sorted(headers))
        lines = "".join(f"{name}:{headers[name]}\n" for name in sorted(headers))
        request = f"POST\n/\n\n{lines}\n{names}\n{sha256(body)}"
        scope = f"{now[:8]}/us-east-1/{service}/aws4_request"
        mac = as_bytes(f"AWS4{self.secret}")
        text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{sha256(request)}"
        for part in (*scope.split("/"), text):
            mac = hmac.digest(mac, part.encode(), "sha256")
        headers["authorization"] = (
            f"AWS4-HMAC-SHA256 Credential={self.id}/{scope}, "
            f"SignedHeaders={names}, Signature={mac.hex()}"
        )
        return headers


class CallError(AssertionError):
    """The message begins with the exit code, or the name of the status or error."""

    reason = ""  # That of gRPC's ErrorInfo.
    has_retry_delay = False


class HttpsConnection(http.client.HTTPSConnection):
    is_between_calls = True

    def call(self, seconds, *request):
        self.is_between_calls = False
        self.timeout = seconds
        if self.sock:
            self.sock.settimeout(seconds)
        self.request(*request)
        response = self.getresponse()
        if "eventstream" in response.getheader("content-type", ""):
            return response.status, "{}"  # It would not end.
        body = response.read().decode()
        self.is_between_calls = True
        return response.status, body

    def is_reusable(self):
        """An idle socket becomes readable when the node closes it."""
        if not (self.is_between_calls and self.sock):
            return False
        poll = select.poll()
        poll.register(self.sock, select.POLLIN)
        return not poll.poll(0)


class RpcConnection:
    """A process of rpc_call, which makes one gRPC call after another."""

    def __init__(self, cluster, address, *seconds):
        program = cluster.bin / "rpc_call"
        self.process = subprocess.Popen(
            [program, surface.PROTO_DIRECTORY, address, cluster.authority, *seconds],
            text=True,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        self.is_between_calls = True

    def write(self, line, flush=True):
        print(line, file=self.process.stdin, flush=flush)

    def read(self):
        line = self.process.stdout.readline()
        if not line:
            raise RuntimeError(f"rpc_call has ended with {self.process.wait()}")
        return line.strip()

    def is_reusable(self):
        return self.is_between_calls

    def close(self):
        with self.process:
            self.process.kill()


class Stream:
    """A gRPC call in progress."""

    def __init__(self, connection, method, token, on_response):
        self.connection = connection
        self.on_response = on_response
        self.is_sending = self.is_receiving = True
        connection.is_between_calls = False
        # It goes out with the first request.
        connection.write(" ".join([*surface.rpcs()[method], token]), flush=False)

    def send(self, **request):
        self.connection.write(json.dumps(request))

    def end_requests(self):
        if self.is_sending:
            self.is_sending = False
            self.connection.write("")

    def __iter__(self):
        return self

    def __next__(self):
        if not self.is_receiving:
            raise StopIteration
        if line := self.connection.read():
            self.on_response()
            return json.loads(line)
        self.is_receiving = False
        self.end_requests()
        code, *texts = self.connection.read().split(" ")
        message, details = map(base64.b64decode, [*texts, "", ""][:2])
        name = STATUS_NAMES.split()[int(code)]
        # A channel that could not connect would fail the next call, too.
        self.connection.is_between_calls = name != "UNAVAILABLE" or bool(details)
        if name == "OK":
            raise StopIteration
        error = CallError(f"{name}: {message.decode()}")
        if found := re.search(rb"(?s)ErrorInfo\x12..?\n.([A-Za-z]+)", details):
            error.reason = found[1].decode()
        error.has_retry_delay = b"RetryInfo" in details
        raise error


class Client:
    """Calls go to each of the running nodes in turn, unless one is chosen."""

    def __init__(self, cluster, key, name=""):
        self.cluster = cluster
        self.key = key
        self.name = name
        self.program = cluster.bin / "trireme"
        self.node = None
        self.fallbacks = ()  # Further nodes for the command line.
        self.output = "json"
        self.rpc_seconds = ()  # It may have a timeout for rpc_call.
        self.token = None  # For gRPC, in place of the key.
        self.calls = 0
        self.http_seconds = 30
        self.connections = Connections(idle_seconds=0)
        # The commands and RPCs that have succeeded. Its copies share the set.
        self.used = set()

    def through(self, node, *fallbacks):
        client = copy.copy(self)
        client.node, client.fallbacks = node, fallbacks
        return client

    def reusing_connections(self):
        client = copy.copy(self)
        client.connections = self.cluster.connections
        return client

    def next_node(self):
        if self.node:
            return self.node
        self.calls += 1
        nodes = [node for node in self.cluster.running() if node.number <= 3]
        return nodes[self.calls % len(nodes)]

    def environment(self):
        environment = {
            name: value
            for name, value in os.environ.items()
            if not name.startswith(("AWS_", "TRIREME_"))
        }
        environment["TRIREME_CONTEXTS"] = str(self.cluster.directory / "contexts.json")
        if self.key:
            environment["AWS_ACCESS_KEY_ID"] = self.key.id
            environment["AWS_SECRET_ACCESS_KEY"] = self.key.secret
            environment["AWS_SESSION_TOKEN"] = self.key.session_token
        return environment | self.cluster.variables

    def connection_flags(self, timeout):
        has_tls = self.cluster.settings.get("tls", True)
        scheme = "https://" if has_tls else ""
        nodes = self.next_node(), *self.fallbacks
        return [
            *("--endpoint", ",".join(scheme + node.address for node in nodes)),
            *(("--tls-ca", self.cluster.authority) if has_tls else ()),
            *("--timeout", timeout),
            *("--output", self.output),
        ]

    @contextlib.contextmanager
    def spawn(self, words, **options):
        with subprocess.Popen(
            [str(word) for word in words],
            env=self.environment(),
            text=True,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            **options,
        ) as process:
            try:
                yield process
            finally:
                process.kill()

    def _run(self, flags, command, arguments, stdin):
        words = [self.program, *flags, *command.split(), *arguments]
        with self.spawn(words, stderr=subprocess.PIPE) as process:
            output = process.communicate(stdin, COMMAND_SECONDS)
            if process.returncode == 0 and "--help" not in arguments:
                self.used.add(command)
            return subprocess.CompletedProcess(command, process.returncode, *output)

    @staticmethod
    def _output(done):
        if done.returncode != 0:
            raise CallError(
                f"exit code {done.returncode} of {done.args}: "
                f"{done.stderr}{done.stdout}"
            )
        return done.stdout

    def local(self, command, *arguments, stdin=""):
        """The output of a command that is given no connection flags."""
        return self._output(self._run([], command, arguments, stdin))

    def attempt(self, command, *arguments, stdin="", timeout="30s"):
        return self._run(self.connection_flags(timeout), command, arguments, stdin)

    def text(self, command, *arguments, **options):
        return self._output(self.attempt(command, *arguments, **options))

    def cli(self, command, *arguments, **options):
        """The JSON that the command prints."""
        return json.loads(self.text(command, *arguments, **options))

    def lines(self, command, *arguments, **options):
        """The output of a command that prints one JSON object a line."""
        output = self.text(command, *arguments, **options)
        return [json.loads(line) for line in output.splitlines()]

    def background(self, command, *arguments, timeout="30s", **options):
        """A context manager for a command that runs until it is stopped."""
        flags = self.connection_flags(timeout)
        self.used.add(command)
        words = [self.program, *flags, *command.split(), *arguments]
        # Other commands end by themselves, and start faster without this hook.
        return self.spawn(words, preexec_fn=die_with_parent, **options)

    @contextlib.contextmanager
    def stream(self, method, **first_request):
        address = self.next_node().address
        token = self.token or (self.key.token() if self.key else "")
        connect = functools.partial(
            RpcConnection, self.cluster, address, *self.rpc_seconds
        )
        with self.connections.use(address, connect) as connection:
            stream = Stream(connection, method, token, lambda: self.used.add(method))
            stream.send(**first_request)
            yield stream

    def responses(self, method, **request):
        with self.stream(method, **request) as stream:
            stream.end_requests()
            return list(stream)

    def rpc(self, method, **request):
        (response,) = self.responses(method, **request)
        return response

    def https(self, address, method, path, body=None, headers=()):
        """The status and the body of a request with Basic authentication."""
        headers = dict(headers)
        if self.key:
            pair = f"{self.key.id}:{self.key.secret}".encode()
            headers.setdefault(
                "Authorization", "Basic " + base64.b64encode(pair).decode()
            )
        return self._request(address, method, path, body, headers)

    def _request(self, address, method, path, body, headers):
        context = tls_context(self.cluster.authority)
        connect = functools.partial(HttpsConnection, address, context=context)
        with self.connections.use(address, connect) as connection:
            return connection.call(self.http_seconds, method, path, body, headers)

    def api(self, method, **request):
        """Calls a gRPC method through the JSON API of the operations port."""
        address = self.next_node().operations_address
        path = f"/api/trireme.v1.{method}"
        status, body = self.https(address, "POST", path, json.dumps(request))
        response = json.loads(body)
        if status != 200:
            raise CallError(f"{response['error']}: {response['message']}")
        return response

    def _post_to_aws(self, service, headers, body):
        address = self.next_node().kinesis_address
        headers = {"host": address, **headers}
        if self.key:
            scope = "monitoring" if service == "cloudwatch" else service
            headers = self.key.sign(scope, headers, body)
        return self._request(address, "POST", "/", body, headers)

    def aws(self, action, **request):
        """Calls an operation of the AWS endpoint, such as "kinesis:PutRecord"."""
        service, operation = action.split(":")
        headers = {
            "content-type": "application/x-amz-json-1.1",
            "x-amz-target": f"{AWS_TARGETS[service]}.{operation}",
        }
        status, body = self._post_to_aws(service, headers, json.dumps(request))
        response = json.loads(body or "{}")
        if status != 200:
            raise CallError(f"{response['__type'].split('#')[-1]}: {body}")
        self.used.add(action)
        return response

    def form(self, action, **fields):
        """The same in the Query protocol. It returns the XML's leaves by name."""
        service, operation = action.split(":")
        headers = {"content-type": "application/x-www-form-urlencoded"}
        body = urllib.parse.urlencode({"Action": operation, **fields})
        status, xml = self._post_to_aws(service, headers, body)
        leaves = {
            element.tag.split("}")[-1]: element.text
            for element in ElementTree.fromstring(xml).iter()
        }
        if status != 200:
            raise CallError(f"{leaves['Code']}: {leaves['Message']}")
        return leaves

    def metrics(self):
        """The node's metrics, by series. It rejects a page that Prometheus would."""
        status, page = self.https(
            self.next_node().operations_address, "GET", "/metrics"
        )
        assert status == 200, page
        values = {}
        for line in page.split("\n"):
            if line and not line.startswith("#"):
                series, value = line.rsplit(" ", 1)
                labels = re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', series)
                assert len(labels) == len(set(labels)), f"a label is repeated: {line}"
                assert series not in values, f"a series is repeated: {line}"
                values[series] = float(value)
        return values
