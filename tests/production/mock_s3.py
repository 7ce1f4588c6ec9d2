"""One bucket with Object Lock, and STS, on loopback with TLS.

It verifies every signature and checksum, and injects the faults of a test.
"""

import base64
import collections
import hashlib
import hmac
import http.server
import re
import secrets
import ssl
import threading
import time
import urllib.parse

BUCKET = "vault"
REGION = "eu-west-1"


def element(name, *contents):
    return f"<{name}>{''.join(contents)}</{name}>"


def error(status, code, *more):
    return status, element("Error", element("Code", code), *more), {}


def etag_of(data):
    return f'"{hashlib.md5(data).hexdigest()}"'


def listing(request, root, entries):
    """Each entry has a key, the name of its element, and its other fields."""
    prefix = request.query["prefix"]
    found = set()
    for key, kind, fields in entries:
        name, slash, _ = key.removeprefix(prefix).partition("/")
        if key.startswith(prefix):
            found.add(
                element("CommonPrefixes", element("Prefix", prefix, name, slash))
                if slash
                else element(kind, element("Key", key), fields)
            )
    return 200, element(root, element("IsTruncated", "false"), *sorted(found)), {}


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def serve(self):
        self.body = self.rfile.read(int(self.headers.get("content-length", 0)))
        self.raw_path, _, self.raw_query = self.path.partition("?")
        self.query = dict(urllib.parse.parse_qsl(self.raw_query, True))
        self.key = urllib.parse.unquote(self.raw_path).removeprefix(f"/{BUCKET}/")
        with self.server.lock:
            status, body, headers = self.server.respond(self)
        if self.operation() == "complete":
            time.sleep(self.server.completion_seconds)
        body = body.encode() if isinstance(body, str) else body
        self.send_response(status)
        for name, value in {**headers, "content-length": len(body)}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = serve

    def log_message(self, *_):
        pass

    def operation(self):
        if self.command == "POST":
            return "begin" if "uploads" in self.query else "complete"
        if "versionId" in self.query:
            return "delete_version"
        for listed in ("versions", "uploads"):
            if listed in self.query:
                return f"list_{listed}"
        if "uploadId" in self.query:
            return "part" if self.command == "PUT" else "abort"
        return "list" if "list-type" in self.query else self.command.lower()

    def signature(self, secret, scope, names):
        lines = [
            self.command,
            self.raw_path,
            "&".join(sorted(self.raw_query.split("&"))),
            "".join(f"{name}:{self.headers[name]}\n" for name in sorted(names)),
            ";".join(sorted(names)),
            hashlib.sha256(self.body).hexdigest(),
        ]
        digest = hashlib.sha256("\n".join(lines).encode()).hexdigest()
        text = f"AWS4-HMAC-SHA256\n{self.headers['x-amz-date']}\n{scope}\n{digest}"
        mac = f"AWS4{secret}".encode()
        for part in (*scope.split("/"), text):
            mac = hmac.digest(mac, part.encode(), "sha256")
        return mac.hex()


class MockS3(http.server.ThreadingHTTPServer):
    request_queue_size = 128  # Dozens of channels connect at the same time.

    def __init__(self, certificate, key):
        super().__init__(("127.0.0.1", 0), Request)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        self.socket = context.wrap_socket(
            self.socket, server_side=True, do_handshake_on_connect=False
        )
        self.url = f"https://127.0.0.1:{self.server_address[1]}"
        self.lock = threading.Lock()
        self.objects = {}
        self.uploads = {}
        self.upload_keys = {}  # By the upload's id.
        self.is_versioned = False
        # By key and id, the data of each version, oldest first, or None for a delete
        # marker. It lacks the objects that were written without versioning.
        self.versions = collections.defaultdict(dict)
        self.denied = set()  # Operations.
        self.range_reads = collections.Counter()  # By name and size.
        self.keys = {}  # The secret and the session token of each valid id.
        self.identity_token = ""  # The only one that STS accepts.
        # The delay between storing an object of several parts and responding.
        self.completion_seconds = 0
        self.throttles_every_part_once = False
        self.throttled_parts = set()
        # "ceph" matches only an ETag without quotes, and "r2" rejects such an ETag.
        self.dialect = "aws"
        # Responses that replace the next calls of an operation.
        self.faults = collections.defaultdict(list)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """Clients reject the certificate in one test, and disconnect when killed."""

    def new_key(self):
        key_id, secret, token = (secrets.token_hex(10) for _ in range(3))
        self.keys[key_id] = secret, token
        end = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3600))
        return {
            "AccessKeyId": key_id,
            "SecretAccessKey": secret,
            "SessionToken": token,
            "Expiration": end,
        }

    def respond(self, request):
        if request.path == "/":
            return self.assume_role(request)
        if rejection := self.check(request):
            return rejection
        operation = request.operation()
        if operation in self.denied:
            return error(403, "AccessDenied")
        if self.faults[operation]:
            return self.faults[operation].pop(0)
        is_new_part = operation == "part" and request.path not in self.throttled_parts
        if is_new_part and self.throttles_every_part_once:
            self.throttled_parts.add(request.path)
            return error(503, "SlowDown")
        return getattr(self, f"on_{operation}")(request)

    def assume_role(self, request):
        form = dict(urllib.parse.parse_qsl(request.body.decode()))
        if form["WebIdentityToken"] != self.identity_token:
            return error(400, "InvalidIdentityToken")
        fields = (element(*field) for field in self.new_key().items())
        return 200, element("Response", element("Credentials", *fields)), {}

    def check(self, request):
        key_id, scope, names, signature = re.fullmatch(
            r"\S+ Credential=(\w+)/(\S+), SignedHeaders=(\S+), Signature=(\w+)",
            request.headers["authorization"],
        ).groups()
        if f"/{REGION}/" not in scope:
            return 301, "", {"x-amz-bucket-region": REGION}
        secret, token = self.keys.get(key_id, (None, ""))
        if token != request.headers["x-amz-security-token"]:
            return error(400, "ExpiredToken")
        names = set(names.split(";"))
        required = {one.lower() for one in request.headers if one.startswith("x-amz-")}
        if required - names or signature != request.signature(secret, scope, names):
            return error(403, "SignatureDoesNotMatch")
        checksum = base64.b64encode(hashlib.md5(request.body).digest()).decode()
        if request.command == "PUT" and request.headers["content-md5"] != checksum:
            return error(400, "InvalidRequest")
        return None

    def store(self, key, data):
        """Without data, it is a plain deletion."""
        if self.is_versioned:
            if key in self.objects and key not in self.versions:
                self.versions[key]["null"] = self.objects[key]
            self.versions[key][secrets.token_hex(8) + "+"] = data
        self.set_current(key, data)

    def set_current(self, key, data):
        if data is None:
            self.objects.pop(key, None)
        else:
            self.objects[key] = data

    def all_versions(self):
        plain = {key: {"null": data} for key, data in self.objects.items()}
        return plain | self.versions

    def on_put(self, request):
        stored = self.objects.get(request.key)
        expected = request.headers["if-match"]
        if self.dialect == "r2" and expected and not expected.startswith('"'):
            return error(400, "InvalidArgument")
        if expected and self.dialect == "aws":
            expected = expected.strip('"')
        if expected and self.dialect != "r2":
            expected = f'"{expected}"'
        if (request.headers["if-none-match"] and stored is not None) or (
            expected and expected != etag_of(stored or b"")
        ):
            return error(412, "PreconditionFailed")
        self.store(request.key, request.body)
        return 200, "", {"etag": etag_of(request.body)}

    def on_get(self, request):
        if request.key not in self.objects:
            return error(404, "NoSuchKey")
        data = self.objects[request.key]
        headers = {"etag": etag_of(data)}
        if request.key in self.versions:
            headers["x-amz-version-id"] = [*self.versions[request.key]][-1]
        if not request.headers["range"]:
            return 200, data, headers
        first, last = map(int, re.findall(r"\d+", request.headers["range"]))
        if first >= len(data):
            return error(416, "InvalidRange")
        last = min(last, len(data) - 1)
        self.range_reads[request.key, last + 1 - first] += 1
        headers["content-range"] = f"bytes {first}-{last}/{len(data)}"
        return 206, data[first : last + 1], headers

    on_head = on_get

    def on_delete(self, request):
        self.store(request.key, None)
        return 204, "", {"x-amz-delete-marker": "true"} if self.is_versioned else {}

    def on_delete_version(self, request):
        versions = self.all_versions().get(request.key, {})
        versions.pop(request.query["versionId"], None)
        self.set_current(request.key, [None, *versions.values()][-1])
        if not versions:
            self.versions.pop(request.key, None)
        return 204, "", {}

    def on_list(self, request):
        entries = [(key, "Contents", "") for key in self.objects]
        return listing(request, "ListBucketResult", entries)

    def on_list_versions(self, request):
        entries = [
            (
                key,
                "DeleteMarker" if data is None else "Version",
                element("VersionId", version)
                + element("IsLatest", str(version == [*versions][-1]).lower()),
            )
            for key, versions in self.all_versions().items()
            for version, data in versions.items()
        ]
        return listing(request, "ListVersionsResult", entries)

    def on_list_uploads(self, request):
        entries = [
            (self.upload_keys[upload], "Upload", element("UploadId", upload))
            for upload in self.uploads
        ]
        return listing(request, "ListMultipartUploadsResult", entries)

    def on_begin(self, request):
        upload = secrets.token_hex(8) + "+/="
        self.uploads[upload] = {}
        self.upload_keys[upload] = request.key
        result = element("InitiateMultipartUploadResult", element("UploadId", upload))
        return 200, result, {}

    def on_part(self, request):
        self.uploads[request.query["uploadId"]][etag_of(request.body)] = request.body
        return 200, "", {"etag": etag_of(request.body)}

    def on_complete(self, request):
        parts = self.uploads.pop(request.query["uploadId"])
        etags = re.findall("<ETag>(.*?)</ETag>", request.body.decode())
        sizes = [len(parts[etag]) for etag in etags]
        if self.dialect == "r2" and any(size != max(sizes) for size in sizes[:-1]):
            return error(400, "InvalidPart")
        self.store(request.key, b"".join(parts[etag] for etag in etags))
        etag = element("ETag", etag_of(self.objects[request.key]))
        return 200, "  \n" + element("CompleteMultipartUploadResult", etag), {}

    def on_abort(self, request):
        self.uploads.pop(request.query["uploadId"], None)
        return 204, "", {}
