"""What the generator and the test of the stored releases share.

See docs/internals/testing.md#stored-releases.
"""

import base64
import contextlib
import datetime
import os
import pathlib
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from clients import Client
from deployment import Cluster
from processes import die_with_parent
from production import BINARIES

ARCHIVES = pathlib.Path(__file__).resolve().with_name("stored_releases")
# Every archive is written at this time. It is more than the longest retention ago,
# so the test fails immediately if it does not shift the clock.
WRITTEN_AT = datetime.datetime(2025, 1, 15, 12, tzinfo=datetime.UTC).timestamp()


@contextlib.contextmanager
def shifted_clock(seconds: float) -> Iterator[dict[str, str]]:
    """Gives the environment for a process whose wall clock is that far ahead."""
    shim = pathlib.Path(BINARIES, "libfault_shim.so").resolve(strict=True)
    inherited = os.environ.get
    with tempfile.NamedTemporaryFile(buffering=0) as controls:
        # The layout is that of Controls in tests/torture/fault_shim.cc.
        controls.write(struct.pack("q32x", int(seconds * 1e9)))
        yield {
            **os.environ,
            "TRIREME_CLOCK_IS_SHIFTED": "yes",
            "FAULT_CONTROLS": controls.name,
            "LD_PRELOAD": f"{shim} {inherited('LD_PRELOAD', '')}",
            # By default, AddressSanitizer insists on being the first library.
            "ASAN_OPTIONS": f"{inherited('ASAN_OPTIONS', '')} verify_asan_link_order=0",
        }


def restart_at(when: float, *launcher: str) -> None:
    """Runs this program again with the wall clock set to `when`, and exits.

    It returns in the new process. All children of that process have the same
    clock, so certificates and signatures are valid for all of them.
    """
    if "TRIREME_CLOCK_IS_SHIFTED" in os.environ:
        if not 0 <= time.time() - when < 600:
            sys.exit("libfault_shim.so has not shifted the clock")
        return
    with shifted_clock(when - time.time()) as environment:
        command = [*launcher, sys.executable, "-B", *sys.argv]
        sys.exit(subprocess.call(command, env=environment, preexec_fn=die_with_parent))


def add_to_control(offset: int, seconds: int) -> None:
    with open(os.environ["FAULT_CONTROLS"], "r+b", buffering=0) as controls:
        controls.seek(offset)
        (shift_ns,) = struct.unpack("q", controls.read(8))
        controls.seek(offset)
        controls.write(struct.pack("q", shift_ns + seconds * 10**9))


def advance_clock(seconds: int) -> None:
    """After restart_at, lets time pass for all processes, as a suspension does."""
    add_to_control(32, seconds)


def set_clock_forward(seconds: int) -> None:
    """After restart_at, makes the wall clock of all processes jump."""
    add_to_control(0, seconds)


def tier_settings(cluster: Cluster, local_retention: str) -> dict[str, str]:
    tier = cluster.directory / "tier"
    tier.mkdir(exist_ok=True)
    return {"tier": str(tier), "local_retention": local_retention}


def query(client: Client, name: str, arguments: Any) -> Any:
    """Calls an AWS operation such as "glue:GetSchema", or runs a command."""
    if ":" in name:
        return client.aws(name, **arguments)
    return client.cli(name, *arguments)


def read(client: Client, stream: str) -> dict[str, list[dict]]:
    """Returns the records of each shard. This is cheaper than `trireme get`."""
    records = {}
    for shard in client.aws("kinesis:ListShards", StreamName=stream)["Shards"]:
        iterator = client.aws(
            "kinesis:GetShardIterator",
            StreamName=stream,
            ShardId=shard["ShardId"],
            ShardIteratorType="TRIM_HORIZON",
        )["ShardIterator"]
        found = records[shard["ShardId"]] = []
        while iterator:
            page = client.aws("kinesis:GetRecords", ShardIterator=iterator)
            found += page["Records"]
            has_more = page["Records"] or page["MillisBehindLatest"]
            iterator = has_more and page.get("NextShardIterator")
    return records


def write(client: Client, stream: str, data: list[bytes]) -> list[dict]:
    """Returns the records with the shards and sequence numbers that they got."""
    records = [
        {"PartitionKey": f"clé {number}", "Data": base64.b64encode(one).decode()}
        for number, one in enumerate(data)
    ]
    results = client.aws("kinesis:PutRecords", StreamName=stream, Records=records)
    assert results["FailedRecordCount"] == 0, results
    return [
        record | {name: result[name] for name in ("ShardId", "SequenceNumber")}
        for record, result in zip(records, results["Records"], strict=True)
    ]


def as_written(shards: dict[str, list[dict]]) -> list[dict]:
    """Converts the result of read() to the form that write() returns."""
    fields = ("PartitionKey", "Data", "SequenceNumber")
    return [
        {name: record[name] for name in fields} | {"ShardId": shard}
        for shard, records in shards.items()
        for record in records
    ]
