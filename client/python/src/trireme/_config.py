"""Finds the cluster and the credentials as the `trireme` command does."""

import dataclasses
import hmac
import json
import os
import pathlib
import time
from collections.abc import Sequence
from typing import Any, TypedDict

import grpc

from trireme._errors import invalid

_TOKEN_SECONDS = 1800
_File = str | os.PathLike[str]


@dataclasses.dataclass(frozen=True)
class AccessKey:
    id: str
    secret: str = dataclasses.field(repr=False)
    session_token: str = dataclasses.field(default="", repr=False)

    def __post_init__(self) -> None:
        sent = self.id + self.session_token
        if not (sent.isascii() and sent.isprintable()):
            raise invalid("an access key ID or a session token is not printable ASCII")

    def token(self) -> str:
        """See docs/guides/grpc.md#authentication."""
        text = f"trireme-v1.{self.id}.{int(time.time())}.{_TOKEN_SECONDS}"
        mac = hmac.new(self.secret.encode(), text.encode(), "sha256").hexdigest()
        return f"{text}.{mac}" + (self.session_token and f"~{self.session_token}")


class ClientOptions(TypedDict, total=False):
    context: str
    tls_ca: _File
    tls_cert: _File
    tls_key: _File
    access_key: AccessKey
    timeout: float


@dataclasses.dataclass(frozen=True)
class Config:
    addresses: list[str]
    credentials: grpc.ChannelCredentials | None
    access_key: AccessKey | None
    timeout: float


def _load_context(name: str) -> dict[str, Any]:
    """Without a name, it returns the selected context, if there is one."""
    directory = os.environ.get("XDG_CONFIG_HOME") or os.path.expanduser("~/.config")
    path = os.environ.get("TRIREME_CONTEXTS") or f"{directory}/trireme/contexts.json"
    try:
        exists = os.path.exists(path)
        saved = json.loads(pathlib.Path(path).read_bytes()) if exists else {}
        name = name or saved.get("selected", "")
        return dict(saved["contexts"][name]) if name else {}
    except KeyError:
        raise invalid(f"context '{name}' does not exist in {path}") from None
    except (OSError, ValueError, TypeError, AttributeError) as error:
        raise invalid(f"cannot read the contexts file {path}: {error}") from None


def _find_key(context: dict[str, Any], is_named: bool) -> AccessKey | None:
    saved = None
    if "access_key_id" in context:
        saved = AccessKey(context["access_key_id"], context["secret_access_key"])
    key_id = os.environ.get("AWS_ACCESS_KEY_ID", "")
    secret = os.environ.get("AWS_SECRET_ACCESS_KEY", "")
    if (saved and is_named) or not (key_id or secret):
        return saved
    if not (key_id and secret):
        raise invalid("only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set")
    # A token from AWS itself means nothing to Trireme.
    token = os.environ.get("AWS_SESSION_TOKEN", "")
    is_ours = token.startswith("trireme-session.")
    return AccessKey(key_id, secret, token if is_ours else "")


def _read_pem(path: _File | None) -> bytes | None:
    if not path:
        return None
    try:
        content = pathlib.Path(path).read_bytes()
    except OSError as error:
        raise invalid(f"cannot read {path}: {error.strerror}") from None
    if b"-----BEGIN " not in content:
        raise invalid(f"{path} is not a PEM file")
    return content


def _address_of(endpoint: str) -> str:
    address = endpoint.removeprefix("https://").removeprefix("http://").rstrip("/")
    host, _, port = address.rpartition(":")
    if not host or "/" in host or not (port.isdecimal() and int(port) < 1 << 16):
        raise invalid(f"the endpoint '{endpoint}' is not [https://]HOST:PORT")
    return address


def resolve(endpoints: str | Sequence[str] | None, options: ClientOptions) -> Config:
    endpoints = endpoints or os.environ.get("TRIREME_ENDPOINT")
    name = options.get("context") or os.environ.get("TRIREME_CONTEXT", "")
    # Another cluster than the selected one must not see its token.
    context = _load_context(name) if name or not endpoints else {}
    given = endpoints or context.get("endpoints") or "127.0.0.1:7420"
    listed = given.split(",") if isinstance(given, str) else given
    listed = [endpoint.strip() for endpoint in listed]
    schemes = {endpoint.startswith("https://") for endpoint in listed}
    if len(schemes) > 1:
        raise invalid("use https:// for all endpoints or for none")

    saved = context.get("tls", {})
    ca = options.get("tls_ca") or saved.get("ca") or os.environ.get("TRIREME_TLS_CA")
    certificate = options.get("tls_cert") or saved.get("certificate")
    key = options.get("tls_key") or saved.get("key")
    if bool(certificate) != bool(key):
        raise invalid("give both tls_cert and tls_key, or neither")
    credentials = None
    if True in schemes or "tls" in context or ca or certificate:
        credentials = grpc.ssl_channel_credentials(
            _read_pem(ca), _read_pem(key), _read_pem(certificate)
        )
    return Config(
        [_address_of(endpoint) for endpoint in listed],
        credentials,
        options.get("access_key") or _find_key(context, is_named=bool(name)),
        options.get("timeout", 30),
    )
