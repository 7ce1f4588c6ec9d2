"""The history: what clients sent and saw, as one JSON object a line.

A record that was read is [sequence number, id, checksum]. Times are of the
monotonic clock, which no fault changes for the clients.
"""

import base64
import json
import os
import random
import zlib

STREAM = "orders"
TRIMMED_STREAM = "trimmed"
QUEUE = "work"
GROUP = "billing"
BUCKET = "lake"
# All records share this text. With 3 KB of it, a node of release 0.4 trains a
# dictionary between two of its restarts.
FEATURES = {f"feature_{number}": number % 3 == 0 for number in range(150)}
# These errors promise that nothing was written.
REJECTIONS = {
    "DiskFull",
    "NoLeader",
    "NodeRetired",
    "NodeStarting",
    "Overloaded",
    "ProvisionedThroughputExceededException",
    "ServiceUnavailableException",
}
# It notes a record before it acknowledges it. A killed worker may leave half a line,
# and a killed program half a note, which the next note's first newline ends.
WORKER_PROGRAM = r"""
    open NOTES, ">>", shift; $| = 1;
    while (<STDIN>) { if (/}\n/) { syswrite NOTES, "\n$$ $_"; print } }
"""


def data_of(record_id):
    number = zlib.crc32(record_id.encode())
    size = 2000 if number % 20 == 0 else number % 300
    note = (f"{number:x}" * size)[:size]
    if number % 100 == 0 and "TORTURE_LARGE_RECORDS" in os.environ:
        dice = random.Random(number)
        note = dice.randbytes(dice.randrange(500_000)).hex()
    record = {"id": record_id, "features": FEATURES, "note": note}
    return json.dumps(record, separators=(",", ":")).encode()


def is_poison(record_id):
    """Receivers never acknowledge such a record until it is a dead letter."""
    return zlib.crc32(record_id.encode()) % 1000 == 1


def checksum(key, data):
    return zlib.crc32(key.encode() + b"\0" + data)


def seen(sequence_number, key, data):
    try:
        record_id = json.loads(data)["id"]
    except (ValueError, KeyError, TypeError):
        record_id = "(unreadable)"
    return [int(sequence_number), record_id, checksum(key, data)]


def seen_in_json(record):
    """The same for a record from the command line or from the AWS endpoint."""
    data = base64.b64decode(record["Data"])
    return seen(record["SequenceNumber"], record["PartitionKey"], data)


def processed(path):
    """What the consumer group's programs have noted, in their order."""
    for line in path.read_text().split("\n")[:-1] if path.exists() else ():
        if not line.endswith("}"):
            continue  # See WORKER_PROGRAM. A torn note was never acknowledged.
        program, text = line.split(" ", 1)
        record = json.loads(text)
        yield int(program), record["ShardId"], seen_in_json(record)


class History:
    def __init__(self, path):
        self.path = path
        self.file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND)

    def add(self, kind, **fields):
        os.write(self.file, json.dumps({"kind": kind, **fields}).encode() + b"\n")

    def events(self):
        with open(self.path) as lines:
            return [json.loads(line) for line in lines]


def publish(path, value):
    """Replaces a JSON file that another process reads."""
    draft = path.with_suffix(".draft")
    draft.write_text(json.dumps(value))
    draft.replace(path)
