"""Parquet channels of the production profile, read by three other programs.

    PYTHONPATH=tests/production:build/compat/python TRIREME_BIN=build/bin parquet.py

PARQUET_SEED chooses other random records.
"""

import base64
import datetime
import decimal
import json
import os
import pathlib
import random
import subprocess
import tempfile
import unittest
import uuid

import duckdb_cli
import pyarrow.dataset
import pyarrow.parquet
from clients import CallError
from deployment import DESTINATIONS, allow, deny
from processes import wait_for
from production import ProductionTest, arn
from pyiceberg.catalog.sql import SqlCatalog

DUCKDB = pathlib.Path(duckdb_cli.__file__).with_name("duckdb")
SEED = int(os.environ.get("PARQUET_SEED", "1"))
TEXTS = (
    *("20-11-05", "1-2-3", "12:30", "2026-01-01T00:00:00.123456789Z", "", "null"),
    *("007", "1e5", "true", "größe ✓ 𝄞", 'a\n"b"\\', "\0", str(uuid.UUID(int=7))),
)
SCALARS = (
    lambda rng: rng.choice(TEXTS),
    lambda rng: rng.random() < 0.5,
    lambda rng: rng.choice((-1, 0, 2**63 - 1, -(2**63), 1234567890123456789)),
    lambda rng: rng.randrange(-(10**30), 10**30),
    lambda rng: rng.choice((12, 12.5, -0.1, 1e-300, 1.7976931348623157e308)),
    lambda rng: rng.uniform(-1e6, 1e6),
)


def random_shape(rng, depth):
    """Returns a function that makes values of one random type."""
    kind = rng.randrange(4 if depth < 3 else 2)
    if kind < 2:
        return rng.choice(SCALARS)
    if kind == 2:
        element = random_shape(rng, depth + 1)
        return lambda rng: [element(rng) for _ in range(rng.randrange(3))]
    return random_object(rng, depth + 1, rng.randrange(1, 5))


def random_object(rng, depth, count):
    fields = {f"f{chr(97 + i)}": random_shape(rng, depth) for i in range(count)}

    def value_of(make, rng):
        chance = rng.random()
        if chance < 0.002:
            return rng.choice(SCALARS)(rng)  # Probably of another type.
        return None if chance < 0.1 else make(rng)

    return lambda rng: {
        name: value_of(make, rng) for name, make in fields.items() if rng.random() < 0.9
    }


def exact(value, missing=(None,)):
    """A form in which equal values are equal, and a null field is a missing one."""
    if isinstance(value, dict):
        return {
            key: exact(one, missing) for key, one in value.items() if one not in missing
        }
    if isinstance(value, list):
        return [exact(one, missing) for one in value]
    if isinstance(value, bool):
        return ("boolean", value)
    if isinstance(value, float):
        return decimal.Decimal(repr(value))
    return value


def is_same(put, read):
    """A value without a column type of its own is stored as JSON text."""
    if isinstance(read, str) and not isinstance(put, str):
        return exact(json.loads(read)) == exact(put)
    if isinstance(put, dict) and isinstance(read, dict):
        return all(is_same(put.get(key), read.get(key)) for key in {*put, *read})
    if isinstance(put, list) and isinstance(read, list):
        return len(put) == len(read) and all(map(is_same, put, read))
    if type(put) is int and isinstance(read, float):
        return put == read  # Python compares them exactly.
    return exact(put) == exact(read) or read == json.dumps(put, ensure_ascii=False)


class ParquetTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()
        cls.writer = cls.cluster.directory / "path" / "duckdb"
        cls.writer.parent.mkdir()
        cls.set_writer(f'exec {DUCKDB} "$@"')
        os.environ["PATH"] = f"{cls.writer.parent}:{os.environ['PATH']}"
        cls.cluster.start()

    @classmethod
    def set_writer(cls, script):
        draft = cls.writer.with_name("draft")
        draft.write_text(f"#!/bin/sh\n{script}\n")
        draft.chmod(0o755)
        draft.replace(cls.writer)

    def start(self, name, *options):
        self.name = self.new_stream(name)
        self.count = 0
        self.owner = self.user(
            allow("CreateChannel", "GetRecords", on=arn(name)),
            allow("*Channel", on="arn:aws:kinesis:*:*:channel/*"),
            allow("glue:GetSchemaVersion"),
            DESTINATIONS,
        )
        self.owner.text(
            "channel create",
            *(name, "--stream", name, "--freshness", 1, "--parquet"),
            *("--bucket", self.new_bucket(name)),
            *("--error-bucket", self.new_bucket(f"{name}-errors")),
            *options,
        )

    def describe(self):
        return self.owner.cli("channel describe", self.name)["Channels"][0]

    def deliver(self, *lines, key=None):
        """Puts the lines, and waits until each is delivered or rejected."""
        options = ("--key", key) if key else ()
        self.root.text(
            "put", self.name, "--lines", "-", *options, stdin="\n".join(lines)
        )
        self.wait_for_more(len(lines))

    def wait_for_more(self, count):
        self.count += count

        def finished():
            channel = self.describe()
            return channel["DeliveredRecords"] + channel["RejectedRecords"]

        # The time limit applies to each batch, because some take much CPU.
        while (before := finished()) < self.count:
            wait_for("the next batch", lambda: finished() > before)

    def rejected(self):
        return {
            base64.b64decode(line["data"]).decode(): line["errorMessage"]
            for path in self.objects(f"{self.name}-errors")
            for line in map(json.loads, path.read_text().splitlines())
        }

    def rows(self):
        """All rows by their field `id`. It checks that the files form one table."""
        files = [str(path) for path in self.objects(self.name)]
        rows = {
            row["id"]: row
            for file in files
            for row in pyarrow.parquet.read_table(file).to_pylist()
        }
        directory = self.cluster.buckets / self.name
        table = pyarrow.dataset.dataset(directory).to_table()
        self.assertEqual(set(table["id"].to_pylist()), set(rows))
        query = f"SELECT * FROM '{directory}/**/*.parquet'"
        printed = subprocess.check_output([DUCKDB, "-json", "-c", query])
        self.assertEqual({row["id"] for row in json.loads(printed)}, set(rows))

        widest = max(
            files, key=lambda file: len(pyarrow.parquet.ParquetFile(file).schema)
        )
        with tempfile.TemporaryDirectory() as warehouse:
            catalog = SqlCatalog(
                "test", uri="sqlite:///:memory:", warehouse=f"file://{warehouse}"
            )
            catalog.create_namespace("lake")
            iceberg = catalog.create_table(
                "lake.t", pyarrow.parquet.read_schema(widest)
            )
            iceberg.add_files(files)
            scanned = {row["id"]: row for row in iceberg.scan().to_arrow().to_pylist()}
        # PyIceberg turns a null list of structs into an empty one.
        self.assertEqual(exact(scanned, (None, [])), exact(rows, (None, [])))
        return rows

    def test_values_and_names_do_not_change(self):
        self.start("values", "--compression", "zstd")
        ids = {f"user-{10000 + number}": number for number in range(5000)}
        records = [
            {"id": 1, "n": 1234567890123456789, "Team": "A", "größe": 12, "seen": ids},
            {"id": 2, "n": -1, "team": "b", "Team": "B"},
            *({"id": 3 + at, "text": text} for at, text in enumerate(TEXTS)),
        ]
        self.deliver(*map(json.dumps, records), key="k")
        fraction = '{"id": 100, "größe": 12.5}'
        self.deliver(fraction, '{"id": 101, "größe": null, "new": [1]}', key="k")
        rows = self.rows()
        self.assertEqual((rows[1]["n"], rows[2]["n"]), (1234567890123456789, -1))
        self.assertEqual((rows[2]["Team"], rows[2]["team_2"]), ("B", "b"))
        self.assertEqual((rows[1]["größe"], rows[101]["größe"]), (12, None))
        self.assertEqual(json.loads(rows[1]["seen"]), ids)
        self.assertEqual([rows[3 + at]["text"] for at in range(len(TEXTS))], [*TEXTS])
        self.assertEqual(rows[101]["new"], [1])
        self.assertEqual(list(self.rejected()), [fraction])
        self.assertIn("field größe has the value 12.5", self.rejected()[fraction])

    def test_random_records_come_out_equal_or_are_rejected_whole(self):
        self.start("random")
        rng = random.Random(SEED)
        make = random_object(rng, 0, 24)
        records = [{"id": number, **make(rng)} for number in range(1500)]
        lines = [json.dumps(record) for record in records]
        # The first records decide the types, so they are in one shard.
        self.deliver(*lines[:500], key="k")
        self.deliver(*lines[500:])
        rows, rejected = self.rows(), self.rejected()
        for record, line in zip(records, lines, strict=True):
            if line in rejected:
                self.assertRegex(rejected[line], r"^field f\S+ has the value")
                self.assertNotIn(record["id"], rows)
            else:
                self.assertTrue(is_same(record, rows[record["id"]]), f"{SEED}: {line}")
        self.assertGreater(len(rows), 1000)

    def test_a_given_schema_can_grow_and_rejected_records_come_again(self):
        columns = "id int, price decimal(9,2), at timestamptz, tags map<string,int>"
        self.start("given", "--schema", columns)
        coupon = '{"id": 2, "coupon": "X"}'
        self.deliver(
            '{"id": 1, "price": 19.99, "at": "2026-01-01T01:00:00.5+01:00", '
            '"tags": {"a-b": 1}}',
            coupon,
        )
        self.assertEqual(self.rejected(), {coupon: "field coupon has no column"})
        with self.assertRaisesRegex(CallError, "column id .* a different type"):
            self.owner.text("channel update", self.name, "--schema", "id string")
        self.owner.text("channel update", self.name, "--schema", "coupon string")
        self.owner.text("channel redeliver", self.name)
        rows = self.rows()
        self.assertEqual(rows[1]["price"], decimal.Decimal("19.99"))
        self.assertEqual(rows[1]["at"].isoformat(), "2026-01-01T00:00:00.500000+00:00")
        self.assertEqual(rows[1]["tags"], [("a-b", 1)])
        self.assertEqual((rows[2]["coupon"], self.rejected()), ("X", {}))

    def test_the_first_headers_add_a_column_to_a_given_schema(self):
        self.start("headers", "--with-metadata", "--schema", "id int")
        self.deliver('{"id": 1}')
        unknown = '{"id": 3, "coupon": "X"}'
        self.root.text(
            "put", self.name, "--header", "a=1", stdin=f'{{"id": 2}}\n{unknown}'
        )
        self.wait_for_more(2)
        headers = {
            row["data"]["id"]: row.get("headers", "no column")
            for path in self.objects(self.name)
            for row in pyarrow.parquet.read_table(path).to_pylist()
        }
        self.assertEqual(headers, {1: "no column", 2: [{"name": "a", "value": "MQ=="}]})
        self.assertEqual(self.rejected(), {unknown: "field data.coupon has no column"})

    def test_a_column_is_widened_into_a_new_directory(self):
        self.start("widened")
        self.deliver('{"id": 1, "price": 20}')
        late = '{"id": 2, "price": 17.5}'
        self.deliver(late)
        self.assertIn("trireme channel update widened --schema", self.rejected()[late])

        def update(template=None, user=self.owner):
            options = ("--key-template", template) if template else ()
            user.text("channel update", self.name, "--schema", "price double", *options)

        below = "kinesis-channel/!{channel-name}/!{channel-id}/v2/"
        for template in (None, below, "kinesis-channel/!{yyyy}/", "!{yyyy}/v2/"):
            with self.assertRaisesRegex(CallError, "column price .* new directory"):
                update(template)
        channels = allow("*Channel", on="arn:aws:kinesis:*:*:channel/*")
        creation = allow("CreateChannel", "GetRecords", on=arn(self.name))
        directory = deny("s3:PutObject", on=f"arn:aws:s3:::{self.name}/v2/*")
        for statements in ([channels], [channels, creation, DESTINATIONS, directory]):
            with self.assertRaisesRegex(CallError, "AccessDenied|not authorized"):
                update("v2/!{extension}", self.cluster.user(*statements))
        self.assertEqual(self.describe()["Columns"], "id bigint, price bigint")

        update("v2/!{yyyy}/!{extension}")
        self.owner.text("channel redeliver", self.name)
        self.deliver('{"id": 3, "price": 4}')
        for prefix, prices in (("kinesis-channel", [20]), ("v2", [4.0, 17.5])):
            table = pyarrow.dataset.dataset(self.cluster.buckets / self.name / prefix)
            self.assertEqual(sorted(table.to_table()["price"].to_pylist()), prices)
        self.assertEqual(self.rejected(), {})

    def sparse_records(self, name, count):
        """Each has 100 structs, and each of those one of 200 fields."""
        fields = ",".join(f"f{i}:string" for i in range(200))
        self.start(name, "--schema", f"id bigint, items array<struct<{fields}>>")
        items = [{f"f{2 * i}": "x"} for i in range(100)]
        return [json.dumps({"id": number, "items": items}) for number in range(count)]

    def ids(self):
        table = pyarrow.dataset.dataset(self.cluster.buckets / self.name)
        return sorted(table.to_table(columns=["id"])["id"].to_pylist())

    def test_sparse_structs_are_split_into_files_that_the_writer_can_hold(self):
        records = self.sparse_records("sparse", 2000)
        too_large = json.dumps({"id": -1, "items": [{}] * 50_000})
        self.deliver(*records, too_large, key="k")
        self.assertEqual(self.ids(), list(range(2000)))
        self.assertIn("have 10050000 values", self.rejected()[too_large])

    def test_files_become_smaller_after_the_writer_has_run_out_of_memory(self):
        records = self.sparse_records("shrinking", 150)
        self.addCleanup(self.set_writer, f'exec {DUCKDB} "$@"')
        self.set_writer(
            f'[ "$1" = --version ] && exec {DUCKDB} "$@"\n'
            f'exec {DUCKDB} "$1" "$2" "$3" "$(printf %s "$4" | sed s/1GB/120MB/)"'
        )
        self.root.text("put", self.name, "--key", "k", stdin="\n".join(records))
        wait_for(
            "the cause",
            lambda: "Out of Memory" in self.describe()["ChannelStatusReason"],
        )
        self.wait_for_more(len(records))
        self.assertEqual((self.ids(), self.rejected()), (list(range(150)), {}))

    def test_the_registry_gives_the_columns(self):
        day = {"type": "int", "logicalType": "date"}
        fields = [{"name": "id", "type": "long"}, {"name": "day", "type": day}]
        schema = json.dumps({"type": "record", "name": "Visit", "fields": fields})
        made = self.root.cli("schema create", "visits", "--definition", schema)
        record = b"\3\0" + uuid.UUID(made["SchemaVersionId"]).bytes + b"\x02\x02"
        for name, *options in (("named", "--registry-schema", "visits"), ("header",)):
            self.start(name, *options)
            data = base64.b64encode(record).decode()
            self.root.rpc(
                "Records/PutRecord", stream_name=name, partition_key="k", data=data
            )
            self.wait_for_more(1)
            self.assertEqual(self.describe()["Columns"], "id bigint, day date")
            self.assertEqual(self.rows()[1]["day"], datetime.date(1970, 1, 2))

    def test_records_wait_for_a_broken_writer(self):
        self.start("broken")
        self.addCleanup(self.set_writer, f'exec {DUCKDB} "$@"')
        self.set_writer("echo v1.1.0")
        self.put(self.name, ['{"id": 1}'])
        for reason, script in (
            ("reports the version 'v1.1.0'", "echo v2.0.1; cat >/dev/null"),
            ("wrote an incomplete Parquet file", f'exec {DUCKDB} "$@"'),
        ):
            wait_for(
                reason,
                lambda reason=reason: reason in self.describe()["ChannelStatusReason"],
            )
            self.set_writer(script)
        self.wait_for_more(1)
        self.assertEqual((list(self.rows()), self.rejected()), ([1], {}))


if __name__ == "__main__":
    unittest.main()
