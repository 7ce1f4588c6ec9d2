"""The workload's calls, each to a node that is chosen at random."""

import asyncio
import collections
import http.client
import json
import pathlib
import random
import re
import time
import types

import grpc
from clients import CallError, Client, Key

CALL_SECONDS = 4
RETRY_SECONDS = 0.2
# A node that has just failed is chosen less often, but it is still called.
SHUN_SECONDS = 3
SHUNNED_WEIGHT = 0.05
REASON = re.compile(
    rb"[A-Z][A-Za-z]+Exception|NoLeader|DiskFull|Overloaded|NodeStarting|NodeRetired"
)


class Failed(Exception):
    def __init__(self, reason):
        super().__init__(reason)
        self.reason = reason


class Calls:
    """`plan` is the directory's plan.json, which the orchestrator keeps current."""

    def __init__(self, directory, history):
        self.directory = directory
        self.history = history
        self.channels = {}
        self.failed_at = collections.defaultdict(float)
        self.reload()

    def reload(self):
        self.plan = json.loads((self.directory / "plan.json").read_text())

    def client(self, user):
        cluster = types.SimpleNamespace(
            bin=pathlib.Path(self.plan["bin"]),
            authority=self.plan["authority"],
            directory=self.directory,
            variables={},
        )
        return Client(cluster, Key(*self.plan["keys"][user]))

    def choose(self):
        nodes, recently = self.plan["nodes"], time.monotonic() - SHUN_SECONDS
        weights = [
            SHUNNED_WEIGHT if self.failed_at[node["address"]] > recently else 1
            for node in nodes
        ]
        return types.SimpleNamespace(**random.choices(nodes, weights)[0])

    def channel(self, node):
        if node.address not in self.channels:
            authority = pathlib.Path(self.plan["authority"]).read_bytes()
            self.channels[node.address] = grpc.aio.secure_channel(
                node.address,
                grpc.ssl_channel_credentials(authority),
                [
                    ("grpc.max_reconnect_backoff_ms", 1000),
                    ("grpc.enable_retries", 0),
                    ("grpc.max_receive_message_length", -1),
                ],
            )
        return self.channels[node.address]

    async def fail(self, node, call, reason, text):
        self.failed_at[node.address] = time.monotonic()
        self.history.add(
            "error",
            at=time.monotonic(),
            node=node.address,
            call=call,
            reason=reason,
            text=text,
        )
        await asyncio.sleep(RETRY_SECONDS * random.uniform(1, 2))
        raise Failed(reason)

    async def fail_grpc(self, node, call, error):
        details = dict(tuple(error.trailing_metadata() or ())).get(
            "grpc-status-details-bin", b""
        )
        found = REASON.search(details.partition(b"ErrorInfo")[2])
        reason = found[0].decode() if found else error.code().name
        await self.fail(node, call, reason, error.details())

    def begin(self, user, kind, node, method, request, response, timeout):
        call = getattr(self.channel(node), kind)(
            f"/trireme.v1.{method}",
            type(request).SerializeToString,
            response.FromString,
        )
        token = Key(*self.plan["keys"][user]).token()
        metadata = [("authorization", f"Bearer {token}")]
        return call(request, timeout=timeout, metadata=metadata)

    async def grpc(self, user, method, request, response, node=None):
        node = node or self.choose()
        try:
            return await self.begin(
                user, "unary_unary", node, method, request, response, CALL_SECONDS
            )
        except grpc.aio.AioRpcError as error:
            await self.fail_grpc(node, method, error)

    async def events(self, user, method, request, response, silence_max):
        """The responses of a streaming call, until it ends or falls silent."""
        node = self.choose()
        call = self.begin(user, "unary_stream", node, method, request, response, None)
        try:
            while True:
                event = await asyncio.wait_for(call.read(), silence_max)
                if event is grpc.aio.EOF:
                    return
                yield event
        except grpc.aio.AioRpcError as error:
            await self.fail_grpc(node, method, error)
        except TimeoutError:
            await self.fail(node, method, "Silence", "")
        finally:
            call.cancel()

    async def aws(self, user, operation, **request):
        node = self.choose()
        client = self.client(user).through(node)
        client.http_seconds = CALL_SECONDS
        try:
            return await asyncio.to_thread(
                client.aws, f"kinesis:{operation}", **request
            )
        except CallError as error:
            await self.fail(node, operation, str(error).split(":")[0], str(error))
        except (OSError, http.client.HTTPException) as error:
            await self.fail(node, operation, "Connection", str(error))

    async def command(self, user, *words, **options):
        """Starts the command line, with the first cell's nodes as its endpoints."""
        client = self.client(user)
        nodes = random.sample(self.plan["nodes"][:3], 3)
        endpoints = ",".join(f"https://{node['address']}" for node in nodes)
        return await asyncio.create_subprocess_exec(
            client.program,
            *("--endpoint", endpoints, "--tls-ca", self.plan["authority"]),
            *("--output", "json", *map(str, words)),
            env=client.environment(),
            **options,
        )
