"""The text fields of every request, read from the protos and the server's shapes.

A path leads from a request to one text. Each step is a field's name, ELEMENT for
the first element of a list, the index of a later one, or KEY or VALUE for the first
entry of a map.
"""

import base64
import functools
import re
from datetime import datetime

from clients import as_bytes
from surface import PROTO_DIRECTORY

ROOT = PROTO_DIRECTORY.parent
ELEMENT, KEY, VALUE = "[]", "{key}", "{value}"
# gRPC itself serves this, without authentication.
REFLECTION = """package grpc.reflection.v1alpha;
service ServerReflection { rpc ServerReflectionInfo(stream Reflect) }
message Reflect {
  string host = 1; string file_by_filename = 3; string file_containing_symbol = 4;
  string all_extension_numbers_of_type = 6; string list_services = 7;
}"""
FIELD = re.compile(r"(repeated )?(map<\w+, )?([\w.]+)>? (\w+) = (\d+)")


def without_comments(path):
    return re.sub(r"(?m)(^|\s)//.*", "", path.read_text())


def up_to_closing(text, start):
    """The text after the opening bracket at `start`, up to the matching one."""
    depth = 0
    for bracket in re.compile(r'"(?:[^"\\]|\\.)*"|[(){}]').finditer(text, start):
        depth += (bracket[0] in "({") - (bracket[0] in ")}")
        if depth == 0:
            return text[start + 1 : bracket.start()]
    raise ValueError(f"a bracket is not closed: {text[start : start + 80]}")


@functools.cache
def proto_files():
    paths = sorted(PROTO_DIRECTORY.rglob("*.proto"))
    # Google's error details are in no request, and share names with our enums.
    ours = (path for path in paths if path.parent.name != "rpc")
    return [*map(without_comments, ours), REFLECTION]


@functools.cache
def request_types():
    """Maps the HTTP path of each RPC, also between nodes, to its request's type."""
    found = {}
    for text in proto_files():
        package = re.search(r"package ([\w.]+)", text)[1]
        for service, body in re.findall(r"service (\w+) \{(.*?)\}", text, re.DOTALL):
            for name, request in re.findall(r"rpc (\w+)\(\s*(?:stream )?(\w+)", body):
                found[f"/{package}.{service}/{name}"] = request
    return found


@functools.cache
def proto_fields(message):
    """Maps a name to its number, type, and steps to a value. Scalars have none."""
    for text in proto_files():
        if found := re.search(rf"message {message} \{{", text):
            body = up_to_closing(text, found.end() - 1)
            body = re.sub(r"(enum|message) \w+ \{[^}]*\}", "", body)
            return {
                name: (int(number), kind, ELEMENT if repeated else is_map and VALUE)
                for repeated, is_map, kind, name, number in FIELD.findall(body)
            }
    return {}


def proto_paths(message):
    if message == "string":
        yield ()
    for name, (_, kind, step) in proto_fields(message).items():
        if step == VALUE:
            yield name, KEY
        for path in proto_paths(kind):
            yield (name, step, *path) if step else (name, *path)


def varint(number):
    low, high = number & 0x7F, number >> 7
    return bytes([low | 0x80]) + varint(high) if high else bytes([low])


@functools.cache
def enum_number(kind, name):
    pattern = rf"enum {kind} \{{[^}}]*?\b{name} = (\d+)"
    return int(re.search(pattern, "".join(proto_files()))[1])


def encode_field(number, kind, value):
    if isinstance(value, dict):
        data = encode_proto(kind, value)
    elif kind == "string":
        data = as_bytes(value)
    elif kind == "bytes":
        data = base64.b64decode(value)
    elif kind == "google.protobuf.Timestamp":
        data = encode_field(1, "int64", datetime.fromisoformat(value).timestamp())
    else:
        is_enum = "int" not in kind and kind != "bool"
        integer = enum_number(kind, value) if is_enum else int(value)
        return varint(number << 3) + varint(integer)
    return varint(number << 3 | 2) + varint(len(data)) + data


def encode_proto(message, request):
    """Serializes a request in protobuf's JSON form, whatever its strings hold."""
    fields = []
    for name, value in request.items():
        number, kind, step = proto_fields(message)[name]
        if step == VALUE:
            for key, one in value.items():
                entry = encode_field(1, "string", key) + encode_field(2, kind, one)
                fields += [varint(number << 3 | 2), varint(len(entry)), entry]
        else:
            values = value if step else [value]
            fields += [encode_field(number, kind, one) for one in values]
    return b"".join(fields)


class Shapes:
    """The declarations (server/aws/protocol/shape.h) of one AWS service."""

    FUNCTION = r"(?m)^(?:inline )?(?:Shape|std::vector<ShapeMember>) (\w+)\([^;]*?\) \{"
    VARIABLE = r"(?m)^ +(?:const )?(?:Shape|ShapeMember) (\w+)(?: =)?([\s{][^;]*);"
    # An update names some fields differently from a creation.
    MEMBER = re.compile(r'\{(?:use == [\w:]+ \? "(\w+)"\s*: )?"(\w+)",|\b(\w+)\b')

    def __init__(self, service):
        files = sorted((ROOT / "server/aws" / service).iterdir())
        text = "".join(map(without_comments, files))
        self.text = re.sub(r"\.OneOf\(\s*\{[^}]*\}\)", "", text)
        self.definitions = {}
        for found in re.finditer(self.FUNCTION, self.text):
            self.definitions[found[1]] = up_to_closing(self.text, found.end() - 1)

    def string_names(self):
        """The fields that are declared directly as strings."""
        return set(re.findall(r'\{"(\w+)",\s+String\(\)', self.text))

    def paths(self, operation):
        found = re.search(rf'\{{\s*(?:\.name = )?"{operation}",', self.text)
        function = self.text[self.text.rindex("\n\n", 0, found.start()) : found.start()]
        declaration = up_to_closing(self.text, found.start())
        paths = self._paths(declaration, self._variables(function), operation)
        return list(dict.fromkeys(path for path in paths if path))

    def _variables(self, function):
        return dict(re.findall(self.VARIABLE, function))

    def _paths(self, code, variables, operation):
        position = 0
        while found := self.MEMBER.search(code, position):
            in_update, field, word = found.groups()
            position = found.end()
            if field or word in ("List", "Map"):
                start = found.start() if field else position
                inner = up_to_closing(code, start)
                position = start + len(inner) + 2
                if in_update and operation.startswith("Update"):
                    field = in_update
                step = field or (ELEMENT if word == "List" else VALUE)
                if word == "Map":
                    yield (KEY,)
                for path in self._paths(inner, variables, operation):
                    yield step, *path
            elif word == "Of":  # It repeats the element of a list or a map.
                position += len(up_to_closing(code, position))
            elif word == "String":
                yield ()
            elif word in variables:
                yield from self._paths(variables[word], variables, operation)
            elif body := self.definitions.get(word):
                rest = re.sub(self.VARIABLE, "", body)
                yield from self._paths(rest, self._variables(body), operation)


def example_paths(value, with_keys=False):
    """The paths to the texts of one request, and perhaps to its objects' keys."""
    if isinstance(value, str):
        yield ()
    elif isinstance(value, list):
        for index, one in enumerate(value):
            step = index or ELEMENT
            yield from ((step, *path) for path in example_paths(one, with_keys))
    elif isinstance(value, dict):
        if with_keys:
            yield (KEY,)
        for name, one in value.items():
            yield from ((name, *path) for path in example_paths(one, with_keys))


def changed(value, path, change, examples):
    """A copy of `value` with `change` applied to the text at `path`.

    A field that `value` lacks starts as its entry in `examples`, if it has one.
    """
    if not path:
        return change(value or "")
    step, *rest = path
    if step == ELEMENT or isinstance(step, int):
        copy, index = list(value or [None]), 0 if step == ELEMENT else step
        copy[index] = changed(copy[index], rest, change, examples)
        return copy
    if step in (KEY, VALUE):
        (key, one), *others = (value or {"key": "value"}).items()
        if step == KEY:
            return {change(key): one, **dict(others)}
        return {key: changed(one, rest, change, examples), **dict(others)}
    value = value or {}
    start = value.get(step, examples.get(step))
    return {**value, step: changed(start, rest, change, examples)}


def header_names():
    """The names of headers and metadata that occur in the server's sources."""
    pattern = r'Header\("([a-z\d-]+)"\)|"((?:x|trireme|content)-[a-z\d-]*[a-z\d])"'
    return {
        one or other
        for directory in ("server", "replication")
        for path in (ROOT / directory).rglob("*.[ch]*")
        for one, other in re.findall(pattern, path.read_text())
    }
