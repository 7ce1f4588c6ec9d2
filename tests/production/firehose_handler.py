"""A Firehose transformation behind Lambda's runtime API, without any package.

It appends every event to the file in its first argument, and converts the records to
upper case. The first word of a record can ask for another result or for a fault.
"""

import base64
import http.client
import json
import os
import pathlib
import signal
import sys
import time

API = "/2018-06-01/runtime"
LOG = pathlib.Path(sys.argv[1])


def first_word(record):
    return base64.b64decode(record["data"]).partition(b" ")[0]


def results_for(record):
    data = base64.b64decode(record["data"])
    result = {
        "recordId": record["recordId"],
        "result": "Ok",
        "data": base64.b64encode(data.upper()).decode(),
    }
    return {
        b"drop": [{**result, "result": "Dropped"}],
        b"fail": [{**result, "result": "ProcessingFailed"}],
        b"omit": [],
        b"repeat": [result, result],
    }.get(first_word(record), [result])


def handle(event):
    """Returns the last part of the path, and the body."""
    words = {first_word(record) for record in event["records"]}
    if b"crash" in words:
        os._exit(1)
    if b"hang" in words:
        signal.pause()
    while b"wait" in words and not LOG.with_suffix(".continue").exists():
        time.sleep(0.01)
    if b"quote" in words:
        text = base64.b64decode(event["records"][0]["data"]).decode()
        print(text, flush=True)
        return "error", {"errorType": text, "errorMessage": text}
    if b"invalid" in words:
        return "response", {"records": "none"}
    if b"raise" in words or (b"flaky" in words and LOG.read_text().count("\n") < 3):
        return "error", {"errorType": "ValueError", "errorMessage": "as requested"}
    results = [one for record in event["records"] for one in results_for(record)]
    # The order of a response means nothing.
    return "response", {"records": results[::-1]}


def main():
    connection = http.client.HTTPConnection(os.environ["AWS_LAMBDA_RUNTIME_API"])
    while True:
        connection.request("GET", f"{API}/invocation/next")
        response = connection.getresponse()
        event = json.loads(response.read())
        entry = {"pid": os.getpid(), "event": event}
        with LOG.open("ab", buffering=0) as log:
            log.write(json.dumps(entry).encode() + b"\n")
        outcome, body = handle(event)
        request_id = response.getheader("Lambda-Runtime-Aws-Request-Id")
        path = f"{API}/invocation/{request_id}/{outcome}"
        connection.request("POST", path, json.dumps(body).encode())
        connection.getresponse().read()


if __name__ == "__main__":
    main()
