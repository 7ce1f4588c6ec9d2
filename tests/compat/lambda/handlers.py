"""Lambda handlers for AWS's Python runtime."""

import base64
import json
import os
import pathlib
import socket
import sys


def log_invocation(event, context):
    invocation = {
        "event": event,
        "requestId": context.aws_request_id,
        "functionArn": context.invoked_function_arn,
        "functionName": context.function_name,
        "remainingMs": context.get_remaining_time_in_millis(),
    }
    with open(os.environ["INVOCATION_LOG"], "ab", buffering=0) as log:
        log.write(json.dumps(invocation).encode() + b"\n")


def data_of(record):
    return base64.b64decode(record["kinesis"]["data"])


def records(event, context):
    """It follows the contract in runtime_checks.py."""
    log_invocation(event, context)
    failures = []
    for record in event["Records"]:
        if data_of(record) == b"raise":
            raise ValueError("cannot bill this order")
        if data_of(record) == b"exit":
            os._exit(3)
        if data_of(record) == b"report":
            failures.append({"itemIdentifier": record["kinesis"]["sequenceNumber"]})
    return {"batchItemFailures": failures}


def windows(event, context):
    """It follows the contract in runtime_checks.py."""
    log_invocation(event, context)
    total = int(event["state"].get("sum", 0))
    total += sum(int(data_of(record)) for record in event["Records"])
    return {"state": {"sum": str(total)}}


def staging(event, context):
    """It keeps the event in a file with a fixed name until the test responds."""
    staged = pathlib.Path(f"/tmp/staged-{context.function_name}")
    staged.write_text(json.dumps(event))
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(os.environ["TEST_SOCKET"])
        connection.sendall(json.dumps({"event": event}).encode() + b"\n")
        connection.recv(100)
    log_invocation(json.loads(staged.read_text()), context)


def remote(event, context):
    """Passes the event to the test, and does what the test says (remote_case.py)."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(os.environ["TEST_SOCKET"])
        call = {
            "event": event,
            "pid": os.getpid(),
            "functionName": context.function_name,
            "functionArn": context.invoked_function_arn,
            "memory": context.memory_limit_in_mb,
            "runtimeApi": os.environ["AWS_LAMBDA_RUNTIME_API"],
        }
        connection.sendall(json.dumps(call).encode() + b"\n")
        with connection.makefile() as orders:
            order = json.loads(orders.readline())
    for stream in (sys.stdout, sys.stderr):
        print(order.get("print", ""), end="", file=stream, flush=True)
    if "raise" in order:
        raise ValueError(order["raise"])
    return order["return"]
