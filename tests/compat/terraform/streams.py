"""What a page describes in Terraform is there, follows changes, and goes.

streams.py TERRAFORM PAGE
"""

import os
import re
import subprocess
import sys

import boto3

PROVIDER = """
terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = "5.100.0" }
  }
}
"""


def main():
    terraform, page = sys.argv[1:]
    folder = os.path.join(os.environ["COMPAT_FOLDER"], "terraform")
    os.mkdir(folder)
    with open(page) as text:
        (written,) = re.findall(r"```hcl\n(.*?)```", text.read(), re.DOTALL)
    for page_has, here in (
        ("http://localhost:4567", os.environ["AWS_ENDPOINT_URL"]),
        ('"terraform"', '"%s"' % os.environ["AWS_ACCESS_KEY_ID"]),
        ('"secret-of-terraform"', '"%s"' % os.environ["AWS_SECRET_ACCESS_KEY"]),
    ):
        assert page_has in written, page_has
        written = written.replace(page_has, here)

    def run(*arguments, expected=0):
        print("  terraform", *arguments, flush=True)
        done = subprocess.run(
            [terraform, arguments[0], "-no-color", *arguments[1:]],
            cwd=folder,
            env={**os.environ, "CHECKPOINT_DISABLE": "1"},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        assert done.returncode == expected, done.stdout

    def apply(configuration):
        with open(os.path.join(folder, "main.tf"), "w") as file:
            file.write(configuration)
        if not os.path.exists(os.path.join(folder, ".terraform")):
            run("init")
        run("apply", "-auto-approve")
        run("plan", "-detailed-exitcode")  # Nothing differs any more.

    kinesis = boto3.client("kinesis", endpoint_url=os.environ["AWS_ENDPOINT_URL"])

    def orders():
        return kinesis.describe_stream_summary(StreamName="orders")[
            "StreamDescriptionSummary"
        ]

    apply(PROVIDER + written)
    assert (
        orders()["OpenShardCount"],
        orders()["RetentionPeriodHours"],
        orders()["ConsumerCount"],
    ) == (2, 48, 1), orders()
    apply(
        PROVIDER
        + written.replace("= 2\n", "= 4\n")
        .replace("= 48\n", "= 24\n")
        .replace('"shop"', '"sales"')
    )
    assert (orders()["OpenShardCount"], orders()["RetentionPeriodHours"]) == (4, 24), (
        orders()
    )
    tags = kinesis.list_tags_for_stream(StreamName="orders")["Tags"]
    assert tags == [{"Key": "team", "Value": "sales"}], tags
    run("destroy", "-auto-approve")
    assert kinesis.list_streams()["StreamNames"] == []
    print("ok")


main()
