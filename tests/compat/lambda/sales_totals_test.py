"""The pipeline in client/examples/pipelines/sales_totals computes exact totals."""

import collections
import decimal
import json
import os
import subprocess
import sys
import unittest

from deployment import allow
from function_case import COMPAT_BUILD, GROUP, HERE, FunctionTest, python_runtime
from production import decoded
from runtime_checks import seconds

EXAMPLE = HERE.parents[2] / "client/examples/pipelines/sales_totals"
MALFORMED = [
    "not JSON",
    "[]",
    '{"store": "oslo"}',
    '{"amount": 0.001}',
    '{"amount": NaN}',
    '{"amount": true}',
    '{"amount": 1e400}',
]


def example_file(name):
    text = (EXAMPLE / name).read_text()
    return json.loads(text.replace("group/sales/totals", f"group/sales/{GROUP}"))


def sales(first, count):
    """Each record with its amount in cents. Floats would add these up wrongly."""
    records = {}
    for number in range(first, first + count):
        cents = (number * 7919) % 100_000 - 5_000 + (number % 3 == 0) * 9 * 10**13
        amount = str(decimal.Decimal(cents).scaleb(-2))
        text = f'"{amount}"' if number % 2 else amount
        records[f'{{"sale": {number}, "amount": {text}}}'] = cents
    return records


class SalesTotalsTest(FunctionTest):
    def setUp(self):
        super().setUp()
        self.stream = self.new_stream("sales")  # The policy names it.
        self.cents = {}
        self.variables = {
            "AWS_ENDPOINT_URL": f"https://{self.cluster.nodes[1].kinesis_address}",
            "AWS_CA_BUNDLE": str(self.cluster.authority),
            "AWS_DEFAULT_REGION": "us-east-1",
            "PYTHONPATH": f"{EXAMPLE}:{COMPAT_BUILD / 'python'}",
        }

    def start(self, user):
        return self.start_worker(
            example_file("mapping.json"),
            python_runtime("app.handler"),
            *("--concurrency", 2, "--worker-id", "only"),
            user=user,
            **self.variables,
        )

    def put_sales(self, count):
        new = sales(len(self.cents), count)
        self.cents |= new
        self.put(self.stream, list(new))

    def expected_rows(self):
        rows = collections.defaultdict(lambda: [0, 0, 0])
        for record in self.root.lines("get", self.stream):
            start = seconds(record["ApproximateArrivalTimestamp"]) // 30 * 30
            row, data = rows[record["ShardId"], start], decoded(record["Data"])
            row[0] += self.cents.get(data, 0)
            row[1] += 1
            row[2] += data in MALFORMED
        return dict(rows)

    def rows(self):
        return {
            (row["shard_id"]["S"], seconds(row["window_start"]["S"])): [
                decimal.Decimal(row["total"]["N"]) * 100,
                int(row["records"]["N"]),
                int(row["rejected"]["N"]),
            ]
            for row in self.root.aws("dynamodb:Scan", TableName="sales-totals")["Items"]
        }

    def report(self):
        reader = self.user(allow("dynamodb:Scan"))
        return subprocess.check_output(
            [sys.executable, "-B", EXAMPLE / "report.py"],
            env={**reader.environment(), **self.variables},
            text=True,
        )

    def test_totals_are_exact_after_a_crash_a_split_and_replays(self):
        self.root.aws("dynamodb:CreateTable", **example_file("table.json"))
        user = self.user(*example_file("policy.json")["Statement"])
        worker = self.start(user)
        self.put_sales(1000)
        self.put(self.stream, MALFORMED)
        self.wait_until_checkpointed()
        self.assertEqual(self.rows(), self.expected_rows())

        # The next window has just begun, so the worker dies with unwritten totals.
        self.put_sales(1000)
        worker.wait_for_metric("records_total", 2000 + len(MALFORMED))
        worker.kill()
        self.root.text("shard split", self.stream, 0, "--wait")
        middle = self.put_records("not JSON")[0]
        self.put_sales(1000)
        worker = self.start(user)
        self.wait_until_checkpointed()
        worker.stop()
        expected = self.expected_rows()
        self.assertEqual(self.rows(), expected)

        # The first replay starts in the middle of a window.
        stored = self.root.lines("get", self.stream)
        (middle,) = (one for one in stored if one["SequenceNumber"] == middle)
        for position in (middle["ApproximateArrivalTimestamp"], "trim-horizon"):
            self.root.text("group reset", self.stream, GROUP, "--from", position)
            worker = self.start(user)
            worker.wait_for("the replay", lambda w=worker: w.metric("records_total"))
            self.wait_until_checkpointed()
            self.assertGreater(worker.stop()["ProcessedRecords"], 1000)
            self.assertEqual(self.rows(), expected)

        total = decimal.Decimal(sum(self.cents.values())).scaleb(-2)
        *lines, summary = self.report().splitlines()
        self.assertEqual(len(lines), len(expected))
        self.assertEqual(summary, f"{total} in 3000 sales; 8 rejected")


class TypesTest(unittest.TestCase):
    def test_the_example_passes_mypy(self):
        tools = COMPAT_BUILD / "grpc"
        subprocess.run(
            [sys.executable, "-m", "mypy", "--strict", "--ignore-missing-imports"]
            + ["--cache-dir", os.devnull, *EXAMPLE.glob("*.py")],
            env={"PYTHONPATH": str(tools / "python")},
            check=True,
        )


if __name__ == "__main__":
    unittest.main()
