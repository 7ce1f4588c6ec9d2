"""When the Python and Go producers may have many batches in flight, and in which form.

A scripted node gives the responses that real nodes give only in rare races.
"""

import concurrent.futures
import itertools
import subprocess
import sys
import threading
import unittest

from drivers import DRIVERS, PYTHON_PATH, lines_of, rounds
from toolchain import TOOLS, TOP

sys.path.insert(0, str(TOOLS / "python"))
sys.path.insert(0, str(TOP / "client/python/src"))

import grpc
from trireme.v1 import records_pb2, records_pb2_grpc, streams_pb2, streams_pb2_grpc

RECORDS = lines_of(rounds(1, 600, ["key"]))


def numbers_of(request):
    compact = [number for run in request.batches for number in run.numbers]
    return compact or [record.number for record in request.records]


def is_alone(request):
    """All earlier records had their outcomes when it was sent."""
    return request.producer.oldest_number == min(numbers_of(request))


def response_to(request, error="", *, enforces_order=True):
    def results(count):
        return [{"error_code": error, "sequence_number": "1"}] * count

    return records_pb2.PutRecordsResponse(
        records=results(len(request.records)),
        batches=[{"records": results(len(run.numbers))} for run in request.batches],
        enforces_order=enforces_order,
    )


class Node(records_pb2_grpc.RecordsServicer, streams_pb2_grpc.StreamsServicer):
    has_backlog: threading.Event  # The producer has read almost all its input.

    def ListShards(self, request, context):
        shards = [{"shard_id": "shardId-000000000000"}]
        return streams_pb2.ListShardsResponse(stream_id="1", shards=shards)

    def PutRecords(self, request, context):
        self.has_backlog.wait()
        return self.respond(request, context)

    def PutRecordsStream(self, requests, context):
        # As behind nginx, no headers come before a request or the end of the call.
        first = list(itertools.islice(requests, 1))
        context.send_initial_metadata([("trireme-stores-headers", "1")])
        self.has_backlog.wait()
        return self.responses_to(itertools.chain(first, requests), context)

    def respond(self, request, context):
        return response_to(request)

    def responses_to(self, requests, context):
        return map(response_to, requests)


class PipeliningTest(unittest.TestCase):
    driver = "python"

    def produce(self, node):
        server = grpc.server(concurrent.futures.ThreadPoolExecutor(4))
        records_pb2_grpc.add_RecordsServicer_to_server(node, server)
        streams_pb2_grpc.add_StreamsServicer_to_server(node, server)
        address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
        server.start()
        self.addCleanup(server.stop, None)
        node.has_backlog = threading.Event()
        self.addCleanup(node.has_backlog.set)
        with subprocess.Popen(
            [*DRIVERS[self.driver], "produce", "orders"],
            env={"TRIREME_ENDPOINT": address, "PYTHONPATH": PYTHON_PATH},
            stdin=subprocess.PIPE,
        ) as process:
            try:
                process.stdin.write(RECORDS.encode())
                node.has_backlog.set()
                process.communicate(timeout=120)
            finally:
                process.kill()
        self.assertEqual(process.returncode, 0)

    def test_a_node_that_does_not_keep_the_order_gets_one_batch_at_a_time(self):
        streamed = []

        class Lagging(Node):
            def responses_to(self, requests, context):
                for request in requests:
                    streamed.append(is_alone(request))
                    yield response_to(request, enforces_order=False)

        self.produce(Lagging())
        self.assertEqual(set(streamed), {True})

    def test_a_producer_is_released_unless_an_attempt_may_still_arrive(self):
        class Releasing(Node):
            def __init__(self, *errors):
                self.errors, self.releases = list(errors), 0

            def respond(self, request, context):
                return response_to(request, self.errors.pop() if self.errors else "")

            def ReleaseProducer(self, request, context):
                self.releases += 1
                return records_pb2.ReleaseProducerResponse()

        for error, releases in (
            ("ProvisionedThroughputExceededException", 1),
            ("InternalFailure", 0),
        ):
            self.produce(node := Releasing(error))
            self.assertEqual(node.releases, releases, error)

    def test_puts_have_no_deadline_for_which_an_isolated_node_would_wait(self):
        seconds = []

        class Timing(Node):
            def respond(self, request, context):
                seconds.append(context.time_remaining())
                return response_to(request)

            def responses_to(self, requests, context):
                seconds.append(context.time_remaining())
                return map(response_to, requests)

        self.produce(Timing())
        self.assertGreater(min(seconds), 1e9)  # gRPC's value for no deadline.

    def test_a_compact_batch_is_sent_again_only_alone(self):
        rejected, repeated = [], []

        class Resharding(Node):
            def responses_to(self, requests, context):
                error, may_reject = "", len(rejected) < 2
                for request in requests:
                    if request.batches and may_reject and not is_alone(request):
                        error = "OutOfOrderProducerNumberException"
                    if request.batches and error:
                        rejected.append(max(numbers_of(request)))
                    elif max(numbers_of(request)) in rejected:
                        repeated.append(is_alone(request))
                    yield response_to(request, error)

        self.produce(Resharding())
        self.assertGreater(len(rejected), 1)
        self.assertNotIn(False, repeated)


class GoPipeliningTest(PipeliningTest):
    driver = "go"


if __name__ == "__main__":
    unittest.main()
