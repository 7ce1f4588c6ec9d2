"""Calls in each protocol of a node, whose texts need not be valid."""

import base64
import dataclasses
import itertools
import json
import urllib.parse

import text_fields
from clients import AWS_TARGETS, as_bytes
from issuer import base64url
from raw_http import Http1, Http2
from valid_requests import CLUSTER_NAME


def quoted(text):
    return urllib.parse.quote(as_bytes(text), safe="")


def basic(key):
    return "Basic " + base64.b64encode(as_bytes(f"{key.id}:{key.secret}")).decode()


def cbor(value, name=""):
    def head(major, number):
        return bytes([major << 5 | 26]) + number.to_bytes(4, "big")

    if isinstance(value, dict):
        pairs = (cbor(key) + cbor(one, key) for key, one in value.items())
        return head(5, len(value)) + b"".join(pairs)
    if isinstance(value, list):
        return head(4, len(value)) + b"".join(map(cbor, value))
    if isinstance(value, str):
        return head(2 if name == "Data" else 3, len(as_bytes(value))) + as_bytes(value)
    return bytes([0xF4 + value]) if isinstance(value, bool) else head(0, value)


def form_fields(value, prefix=""):
    """The fields of a request in AWS's Query protocol."""
    if isinstance(value, list):
        value = {f"member.{number}": one for number, one in enumerate(value, 1)}
    if not isinstance(value, dict):
        return [f"{quoted(prefix[1:])}={quoted(str(value))}"]
    fields = (form_fields(one, f"{prefix}.{name}") for name, one in value.items())
    return list(itertools.chain(*fields))


@dataclasses.dataclass
class Call:
    """`scheme` is "Bearer", "Basic", "peer", or the service of an AWS signature."""

    connection: object
    scheme: str
    headers: dict
    body: bytes = b""

    def send(self, key, changes=None):
        """A signature also covers `changes`, which replace headers."""
        headers = {
            ":method": "POST",
            ":path": "/",
            "host": self.connection.address,
            **self.headers,
            **(changes or {}),
        }
        if key and self.scheme == "peer":
            name = repr(CLUSTER_NAME.encode())[2:-1]  # Nodes escape it in this way.
            headers = {"trireme-cluster": name, "trireme-node": "2", **headers}
        elif key and self.scheme in ("Bearer", "Basic"):
            proof = basic(key) if self.scheme == "Basic" else f"Bearer {key.token()}"
            headers = {"authorization": proof, **headers}
        elif key:
            signed = {name: one for name, one in headers.items() if name[0] != ":"}
            headers = key.sign(self.scheme, signed, self.body) | headers
        return self.connection.send(headers, self.body)


class Ports:
    """Makes the calls of each protocol to one node."""

    def __init__(self, node, chance):
        self.chance = chance
        authority = node.cluster.authority
        peer = [node.cluster.certificates / f"node-2.{end}" for end in ("crt", "key")]
        self.connections = {
            "grpc": Http2(node.address, authority),
            "peer": Http2(node.peer_listen, authority, peer),
            "aws": Http1(node.kinesis_address, authority),
            "aws/2": Http2(node.kinesis_address, authority),
            "operations": Http1(node.operations_address, authority),
            "operations/2": Http2(node.operations_address, authority),
        }

    def close(self):
        for connection in self.connections.values():
            connection.close()

    def json(self, value):
        """Half of the texts are escaped, which also sends lone surrogates."""
        return as_bytes(json.dumps(value, ensure_ascii=self.chance.random() < 0.5))

    def grpc(self, path, request):
        message = text_fields.encode_proto(text_fields.request_types()[path], request)
        port, scheme = ("peer", "peer") if "Replication" in path else ("grpc", "Bearer")
        headers = {":path": path, "content-type": "application/grpc", "te": "trailers"}
        headers["grpc-timeout"] = "30S"
        body = len(message).to_bytes(5, "big") + message
        return Call(self.connections[port], scheme, headers, body)

    def api(self, path, request, port="operations"):
        headers = {":path": f"/api{path}"}
        return Call(self.connections[port], "Basic", headers, self.json(request))

    def aws(self, action, request, port="aws"):
        service, operation = action.split(":")
        is_cbor = service == "kinesis" and self.chance.random() < 0.3
        headers = {
            "content-type": f"application/x-amz-{'cbor' if is_cbor else 'json'}-1.1",
            "x-amz-target": f"{AWS_TARGETS[service]}.{operation}",
        }
        body = cbor(request) if is_cbor else self.json(request)
        scope = service.replace("cloudwatch", "monitoring")
        return Call(self.connections[port], scope, headers, body)

    def form(self, service, request):
        if token := request.get("WebIdentityToken"):
            parts = ".".join(base64url(self.json(part)) for part in token)
            request = {**request, "WebIdentityToken": f"{parts}.c2lnbmF0dXJl"}
        headers = {"content-type": "application/x-www-form-urlencoded"}
        body = "&".join(form_fields(request)).encode()
        return Call(self.connections["aws"], service, headers, body)

    def plain(self, method, request, port=None):
        """`request` has the parts of a URL, and a body."""
        path = "/".join(map(quoted, request["path"]))
        query = "&".join(form_fields(request.get("query", {})))
        headers = {":method": method, ":path": f"/{path}?{query}"}
        if "body" in request:
            headers["content-type"] = "application/json"
        body = self.json(request["body"]) if "body" in request else b""
        port = port or ("operations" if method == "GET" else "aws")
        return Call(self.connections[port], "Basic", headers, body)
