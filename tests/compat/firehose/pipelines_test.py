"""The Firehose pipelines of client/examples/pipelines give the exact result."""

import base64
import csv
import datetime
import decimal
import json
import os
import subprocess
import sys
import unittest
from xml.sax.saxutils import escape

import pyarrow.parquet
from clients_case import HERE, PACKAGES, ClientsCase, delivery_stream_arn, duckdb, main
from deployment import DESTINATIONS, allow
from processes import wait_for
from production import arn

EXAMPLES = HERE.parents[2] / "client/examples/pipelines"
BAD_ORDERS = (
    "<order",
    "no XML at all",
    '<order id="7"><items/></order>',
    '<order id="8"><items><item sku="oar"/></items></order>',
    '<?xml version="1.0" encoding="unheard-of"?><order/>',
    '<order id="9">&undefined;</order>',
)


def order(number):
    """An XML document, and the rows that it becomes."""
    name = f"Müller & <Co> {number % 7}"
    rows = [
        {
            "order": number,
            "line": line,
            "customer": name,
            "country": "DE",
            "sku": f"sku-{line}",
            "quantity": number + line,
        }
        for line in range(1, 2 + number % 3)
    ]
    items = "".join(
        '<item sku="{sku}"><quantity>{quantity}</quantity></item>'.format(**row)
        for row in rows
    )
    is_test = number % 10 == 0
    document = (
        f'<order id="{number}" test="{str(is_test).lower()}">'
        f"<customer><name>{escape(name)}</name><country>DE</country></customer>"
        f"<items>{items}</items></order>"
    )
    return document, [] if is_test else rows


def row_of(change):
    """The Parquet row of a change record, which has decimals in place of floats."""
    data, metadata = change.get("data"), change["metadata"]
    time = metadata.get("commit-timestamp")
    return {
        "customer": data
        and {name: data.get(name) for name in ("id", "name", "city", "balance")},
        "metadata": {
            "record_type": metadata["record-type"],
            "operation": metadata["operation"],
            "commit_timestamp": time and datetime.datetime.fromisoformat(time[:-1]),
            "transaction_id": metadata.get("transaction-id"),
            "transaction_record_id": metadata.get("transaction-record-id"),
        },
    }


def frozen(row):
    return tuple(part and tuple(part.items()) for part in row.values())


class PipelinesTest(ClientsCase):
    @classmethod
    def configure(cls):
        transformers = EXAMPLES / "xml_to_bucket/transformers"
        cls.cluster.settings["transformers"] = str(transformers)

    def run_example(self, user, program, *arguments):
        """It runs with Debian's boto3, and returns the standard output."""
        return subprocess.check_output(
            [sys.executable, "-B", EXAMPLES / program, *arguments]
            + ["--endpoint-url", self.endpoint(user)],
            env=self.environment(user),
            text=True,
        )

    def test_xml_orders_become_rows_and_keep_a_backup(self):
        resource = delivery_stream_arn("orders")
        operator = self.user(
            allow(
                "firehose:CreateDeliveryStream",
                "firehose:DescribeDeliveryStream",
                on=resource,
            ),
            DESTINATIONS,
        )
        producer = self.user(allow("firehose:PutRecordBatch", on=resource))
        bucket = self.new_bucket("xml")
        documents, rows = zip(*map(order, range(1000)), strict=True)
        documents = [*documents[:500], *BAD_ORDERS, *documents[500:]]
        rows = [row for of_order in rows for row in of_order]
        file = self.cluster.directory / "orders.txt"
        file.write_text("".join(f"{document}\n" for document in documents))

        self.run_example(operator, "xml_to_bucket/create.py", "--bucket", bucket)
        self.run_example(producer, "xml_to_bucket/produce.py", file)

        delivered = self.json_lines(bucket, "items/", len(rows))
        delivered.sort(key=lambda row: (row["order"], row["line"]))
        self.assertEqual(delivered, rows)
        self.assertEqual(self.lines(bucket, "source/", len(documents)), set(documents))
        failures = self.json_lines(bucket, "errors/processing-failed/", len(BAD_ORDERS))
        self.assertEqual(
            {base64.b64decode(one["rawData"]).decode() for one in failures},
            {f"{document}\n" for document in BAD_ORDERS},
        )

    def assert_files_have_the_stream(self, bucket):
        """Waits for a row for each of the stream's records, and compares them."""
        changes = [
            json.loads(text, parse_float=decimal.Decimal)
            for text in self.stored("changes")
        ]

        def all_rows():
            rows = [
                row
                for path in self.objects(bucket)
                for row in pyarrow.parquet.ParquetFile(path).read().to_pylist()
            ]
            return len(rows) >= len(changes) and rows

        self.assertEqual(
            set(map(frozen, wait_for(f"{len(changes)} rows", all_rows))),
            {frozen(row_of(change)) for change in changes},
        )
        return changes

    def test_the_query_finds_the_table_although_changes_are_repeated(self):
        operator = self.user(
            allow("CreateStream", "DescribeStream", "GetRecords", on=arn("changes")),
            allow("glue:CreateDatabase", "glue:CreateTable", "glue:GetTable"),
            allow(
                "firehose:CreateDeliveryStream",
                "firehose:DescribeDeliveryStream",
                on=delivery_stream_arn("changes"),
            ),
            DESTINATIONS,
        )
        producer = self.user(allow("PutRecords", on=arn("changes")))
        bucket = self.new_bucket("cdc")
        self.run_example(operator, "changes_to_parquet/create.py", "--bucket", bucket)

        def produce(transactions):
            program = "changes_to_parquet/produce.py"
            return self.run_example(producer, program, f"--transactions={transactions}")

        def current_state():
            return duckdb(
                *("-csv", "-nullvalue", ""),
                *("-f", EXAMPLES / "changes_to_parquet/current_state.sql"),
                directory=self.cluster.buckets / bucket,
            )

        table = produce(300)
        changes = self.assert_files_have_the_stream(bucket)
        self.assertEqual(
            {change["metadata"]["operation"] for change in changes},
            {"create-table", "load", "insert", "update", "delete"},
        )
        self.assertGreater(len(list(csv.DictReader(table.splitlines()))), 20)
        self.assertEqual(current_state(), table)

        # The older half of the history arrives again, after the newer half.
        self.assertNotEqual(produce(150), table)
        self.assert_files_have_the_stream(bucket)
        self.assertEqual(current_state(), table)


class TypesTest(unittest.TestCase):
    def test_the_examples_pass_mypy(self):
        for example in ("xml_to_bucket", "changes_to_parquet"):
            subprocess.run(
                [sys.executable, "-m", "mypy", "--strict", "--ignore-missing-imports"]
                + ["--cache-dir", os.devnull, *(EXAMPLES / example).glob("*.py")],
                env={"PYTHONPATH": str(PACKAGES.parent / "grpc/python")},
                check=True,
            )


if __name__ == "__main__":
    main()
