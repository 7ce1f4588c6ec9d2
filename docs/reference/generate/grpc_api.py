"""docs/reference/grpc-api.md, from the public protos and their comments.

The comment above a declaration, or at the end of its line, describes it in Markdown.
[Name] links to a message or a call, and other links start with docs/. Every
declaration needs a comment, except a request or a response, which its call describes.
"""

import codecs
import collections
import dataclasses
import pathlib
import re
import subprocess
import textwrap
from collections.abc import Iterator

from markdown import NOTICE, table

TOP = pathlib.Path(__file__).resolve().parents[3]
PACKAGE = ".trireme.v1."

INTRODUCTION = """\
This page lists every call, message and enum of the package `trireme.v1`. The
[gRPC guide](../guides/grpc.md) shows how to generate stubs, authenticate, retry and
fail over. See also the [rules that all calls share](contract.md), the
[errors](errors.md), the [limits](limits.md), and the [policies](policies.md) that grant
permissions.

- Any node accepts any call. The path of a call is `/trireme.v1.SERVICE/METHOD`.
- Errors are named by the `reason` in `google.rpc.ErrorInfo`. A call lists only its
  particular errors.
- Permissions apply when authentication is enabled.
- [Upgrade](../operate/upgrading.md) lists the format levels.
- Sequence numbers and hash keys are decimal strings. Compare them as integers.
- Nodes also serve `grpc.health.v1.Health` and server reflection."""

# The protos in the order of the page, with the titles of their sections.
SECTIONS = {
    "records": "Records service",
    "streams": "Streams service",
    "settings": "Stream and account settings",
    "consume": "Consumers service",
    "consumer_groups": "ConsumerGroups service",
    "queues": "Queues service",
    "channels": "Channels service",
    "schemas": "Schemas service",
    "inspection": "Inspection service",
    "access": "Access service",
    "cluster": "Cluster service",
    "aggregated_record": "Aggregated records",
}
# As OperationOf in server/grpc/calls/call_access.cc. Other services have "trireme".
ACTION_PREFIXES = {
    **dict.fromkeys(("Records", "Streams", "Queues", "Channels"), "kinesis"),
    "Consumers": "kinesis",
    "Schemas": "glue",
}
SAME_ACTION = {
    "PutRecordsStream": "PutRecords",
    "ReleaseProducer": "PutRecords",
    "Consume": "SubscribeToShard",
    "CreateEncryptedStream": "CreateStream",
}
# The values of ActsOn in server/access/api_operations.h.
RESOURCES = {
    "kCluster": "`*`",
    "kAllStreams": "`*` or `stream/*`",
    "kStream": "the stream",
    "kListedStream": "the stream",
    "kIteratorStream": "the iterator's stream",
    "kGroup": "the [consumer group](policies.md#consumer-groups)",
    "kWorkerGroup": "the worker's [consumer group](policies.md#consumer-groups)",
    "kDescribedGroup": "the [consumer group](policies.md#consumer-groups) if the "
    "request names one, or else on the stream",
    "kConsumer": "the consumer",
    "kSubscription": "the consumer, or on the stream if the request has no consumer",
    "kResourceArn": "the resource",
    "kNewQueue": "`queue/*` or the new queue's name",
    "kQueue": "the queue",
    "kFilteredQueues": "the stream if the request names one, or else on `*`",
    "kChannel": "the channel",
    "kFilteredChannels": "the stream if the request names one, or else on `*`",
    "kUser": "the user or role",
    "kAccessKey": "the access key",
    "kRegistryOrAll": "the registry if the request names one, or else on `*`",
    "kSchema": "the schema",
    "kSchemaVersion": "the schema",
}
# The fields of descriptor.proto that hold declarations, by their parent and number.
MEMBERS = {
    ("file", 4): "message_type",
    ("file", 5): "enum_type",
    ("file", 6): "service",
    ("message_type", 2): "field",
    ("message_type", 3): "nested_type",
    ("message_type", 4): "enum_type",
    ("nested_type", 2): "field",
    ("nested_type", 3): "nested_type",
    ("nested_type", 4): "enum_type",
    ("enum_type", 2): "value",
    ("service", 2): "method",
}


@dataclasses.dataclass
class Descriptor:
    """A message of descriptor.proto. Parsing its text format needs no library."""

    values: dict[str, list[str]] = dataclasses.field(
        default_factory=lambda: collections.defaultdict(list)
    )
    children: dict[str, list["Descriptor"]] = dataclasses.field(
        default_factory=lambda: collections.defaultdict(list)
    )

    def __getitem__(self, key: str) -> str:
        return "".join(self.values[key])


def read_protos() -> dict[str, Descriptor]:
    paths = sorted((TOP / "proto/trireme/v1").glob("*.proto"))
    output = ("--include_source_info", "--descriptor_set_out=/dev/stdout")
    encoded = subprocess.check_output(["protoc", "-I", TOP / "proto", *output, *paths])
    decode = "--decode=google.protobuf.FileDescriptorSet"
    text = subprocess.check_output(
        ["protoc", decode, "google/protobuf/descriptor.proto"], input=encoded
    )
    stack = [Descriptor()]
    for line in map(str.strip, text.decode().splitlines()):
        if line == "}":
            stack.pop()
        elif line.endswith(" {"):
            child = Descriptor()
            stack[-1].children[line.removesuffix(" {")].append(child)
            stack.append(child)
        else:
            key, value = line.split(": ", 1)
            value = value.removeprefix('"').removesuffix('"')
            value = codecs.decode(value, "unicode_escape").encode("latin-1").decode()
            stack[-1].values[key].append(value)
    for file in stack[0].children["file"]:
        attach_comments(file)
    return {pathlib.Path(one["name"]).stem: one for one in stack[0].children["file"]}


def attach_comments(file: Descriptor) -> None:
    """Gives each declaration of the file its comment, as "comment"."""
    for location in file.children["source_code_info"][0].children["location"]:
        path = [int(step) for step in location.values["path"]]
        kind, declaration = "file", file
        for number, index in zip(path[::2], path[1::2], strict=False):
            if (kind := MEMBERS.get((kind, number), "")) == "":
                break
            declaration = declaration.children[kind][index]
        if kind and len(path) % 2 == 0:
            declaration.values["comment"] = (
                location.values["leading_comments"]
                + location.values["trailing_comments"]
            )


def types_of(scope: Descriptor, prefix: str = "") -> Iterator[tuple[str, Descriptor]]:
    """The messages and enums of a file or message, with their dotted names."""
    for message in scope.children["message_type"] + scope.children["nested_type"]:
        yield prefix + message["name"], message
        yield from types_of(message, f"{prefix}{message['name']}.")
    for enum in scope.children["enum_type"]:
        yield prefix + enum["name"], enum


def is_map_entry(message: Descriptor) -> bool:
    return any(options["map_entry"] for options in message.children["options"])


def anchor(heading: str) -> str:
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def link(name: str) -> str:
    return f"[{name}](#{anchor(name)})"


def wrap(text: str) -> str:
    return textwrap.fill(text, 100, break_long_words=False, break_on_hyphens=False)


def permission(service: str, rpc: str) -> str:
    action = f"{ACTION_PREFIXES.get(service, 'trireme')}:{SAME_ACTION.get(rpc, rpc)}"
    source = (TOP / "server/access/api_operations.cc").read_text()
    entry = re.search(
        rf'^    \{{(?:\.action = )?"{action}",\s+(?:\.acts_on = )?(k\w+)'
        r'(?:,\s+(?:\.former_action = )?"([\w:]+)")?((?:[^{}]|\{[^}]*\})*)\}',
        source,
        re.MULTILINE,
    )
    if not entry:
        raise ValueError(f"server/access/api_operations.cc does not declare {action}")
    acts_on, former, rest = entry.groups()
    if acts_on == "kNothing":
        return "none. Every authenticated user may call it."
    text = f"`{action}`" + (f" or `{former}`" if former else "")
    text += f" on {RESOURCES[acts_on]}"
    if associate := re.search(r"\.associate = \{([^}]*)\}", rest):
        names = " or ".join(re.findall(r'"[\w:]+"', associate[1])).replace('"', "`")
        text += f", and {names} on the stream"
    if rpc in ("CreateChannel", "RedeliverChannel"):
        text += ". It also needs the channel's [destinations](policies.md#destinations)"
    if rpc == "Consume":
        text += ". Groups and outputs need [further actions](policies.md)"
    if ".delivers_records = true" in rest:
        text += ". A Deny of `kinesis:GetRecords` on the stream also denies it"
    return text + "."


def comment_text(declaration: Descriptor) -> str:
    """Its comment, with links that work from the page."""
    text = " ".join(declaration["comment"].split())
    text = re.sub(r"(?<!\S)\[([A-Z]\w+)\](?!\()", lambda name: link(name[1]), text)
    text = re.sub(r"\]\(docs/reference/(?:grpc-api\.md)?", "](", text)
    return text.replace("](docs/", "](../")


class Reference:
    def __init__(self) -> None:
        self.files = read_protos()
        if set(self.files) != set(SECTIONS):
            raise ValueError(f"SECTIONS must list exactly {sorted(self.files)}")
        self.undescribed: list[str] = []
        self.types = {
            name: (file, descriptor)
            for file, proto in self.files.items()
            for name, descriptor in types_of(proto)
        }
        self.unwritten = {
            name for name, (_, one) in self.types.items() if not is_map_entry(one)
        }

    def describe(self, file: str, declaration: Descriptor, scope: str = "") -> str:
        """Returns the declaration's comment, and notes if it has none."""
        text = comment_text(declaration)
        if not text:
            name = f"{scope}.{declaration['name']}".lstrip(".")
            self.undescribed.append(f"{file}.proto: {name} needs a comment")
        return text

    def type_of(self, field: Descriptor) -> str:
        name = field["type_name"].removeprefix(PACKAGE)
        if name not in self.types:
            text = name.lstrip(".") or field["type"].removeprefix("TYPE_").lower()
        elif is_map_entry(self.types[name][1]):
            key, value = map(self.type_of, self.types[name][1].children["field"])
            return f"map of {key} to {value}"
        else:
            text = link(name)
        if field["proto3_optional"]:
            return f"optional {text}"
        if field["label"] != "LABEL_OPTIONAL":
            return f"{field['label'].removeprefix('LABEL_').lower()} {text}"
        return text

    def type_blocks(self, name: str) -> Iterator[str]:
        """Describes a message or an enum, unless the page already has it."""
        if name not in self.unwritten:
            return
        self.unwritten.remove(name)
        file, descriptor = self.types[name]
        yield f"#### {name}"
        if comment_text(descriptor) or not name.endswith(("Request", "Response")):
            yield wrap(self.describe(file, descriptor))
        rows = [
            (f"`{one['name']}`", one["number"], self.describe(file, one, name))
            for one in descriptor.children["value"]
        ]
        if rows:
            yield table(("Value", "Number", "Description"), rows)
            return
        fields = []
        for field in descriptor.children["field"]:
            kind = self.type_of(field)
            if field["oneof_index"] and not field["proto3_optional"]:
                oneof = descriptor.children["oneof_decl"][int(field["oneof_index"])]
                kind += f", in the oneof `{oneof['name']}`"
            text = self.describe(file, field, name)
            fields.append((f"`{field['name']}`", field["number"], kind, text))
        header = ("Field", "Number", "Type", "Description")
        yield table(header, fields) if fields else "This message has no fields."

    def rpc_blocks(self, file: str, service: str, rpc: Descriptor) -> Iterator[str]:
        yield f"### {rpc['name']}"
        yield wrap(self.describe(file, rpc, service))
        request = rpc["input_type"].removeprefix(PACKAGE)
        response = rpc["output_type"].removeprefix(PACKAGE)
        sent = "a stream of " if rpc["client_streaming"] else ""
        received = "a stream of " if rpc["server_streaming"] else ""
        yield (
            f"- Request: {sent}{link(request)}\n"
            f"- Response: {received}{link(response)}\n"
            f"- Permission: {permission(service, rpc['name'])}"
        )
        yield from self.type_blocks(request)
        yield from self.type_blocks(response)

    def section_blocks(self, file: str) -> Iterator[str]:
        yield f"## {SECTIONS[file]}"
        for service in self.files[file].children["service"]:
            yield wrap(self.describe(file, service))
            for rpc in service.children["method"]:
                yield from self.rpc_blocks(file, service["name"], rpc)
        if names := [name for name in self.unwritten if self.types[name][0] == file]:
            yield f"### Types in {file}.proto"
            for name in sorted(names):
                yield from self.type_blocks(name)

    def contents(self) -> str:
        rows = []
        for file, title in SECTIONS.items():
            services = self.files[file].children["service"]
            calls = [rpc["name"] for one in services for rpc in one.children["method"]]
            rows.append((link(title), ", ".join(map(link, calls)) or "Types only."))
        return table(("Section", "Calls"), rows)


def page() -> str:
    reference = Reference()
    blocks = [NOTICE, "# gRPC API reference", INTRODUCTION, reference.contents()]
    for file in SECTIONS:
        blocks += reference.section_blocks(file)
    if reference.undescribed:
        raise ValueError("\n".join(reference.undescribed))
    anchors = collections.Counter(anchor(one) for one in blocks if one.startswith("#"))
    if repeated := [name for name, count in anchors.items() if count > 1]:
        raise ValueError(f"links to these headings would be ambiguous: {repeated}")
    return "\n\n".join(blocks) + "\n"
