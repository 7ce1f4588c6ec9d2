"""Every operation on every front end, against policies and conflicting fields.

The operations come from the protos and from the server's declarations. The ways to
name a resource come from tenant.py, and not from those declarations.
"""

import dataclasses
import json
import re
import unittest

import surface
from clients import CallError
from deployment import allow, deny, policy_of
from production import ProductionTest, arn
from tenant import AWS_VALUES, GRPC_VALUES, Tenant

PREFIXES = {
    **dict.fromkeys(("Records", "Streams", "Queues", "Channels"), "kinesis"),
    "Consumers": "kinesis",
    "Schemas": "glue",
}
STREAMING = (
    "SubscribeToShard",
    "PutRecordsStream",
    "Consume",
    "VerifyGroups",
    "BackupGroup",
    "RestoreStream",
)
NOT_ON_AWS = {
    "kinesis:ListScalingDecisions",
    "kinesis:RedeliverChannel",
    "kinesis:TrimStream",
    "kinesis:UpdateStreamRetention",
    "dynamodb:ConditionCheckItem",
}
NEED_NO_PERMISSION = {
    "trireme:GetCallerIdentity",
    "sts:GetCallerIdentity",
    "trireme:ListAccessibleResources",  # It filters its result.
}
# They are no calls. teams_test.py tests them.
DESTINATIONS = {"s3:PutObject", "lambda:InvokeFunction", "http:Post"}
# These have no action of their own. Their parts in tenant.py need these actions.
PARTS_OF_TRANSACTIONS = {
    "dynamodb:TransactGetItems": "dynamodb:GetItem",
    "dynamodb:TransactWriteItems": "dynamodb:DeleteItem",
}
DENIED = re.compile("^(PERMISSION_DENIED|AccessDenied)")


@dataclasses.dataclass
class Route:
    """One operation on one front end."""

    front_end: str
    action: str
    method: str = ""

    def names(self, tenant):
        if self.front_end == "aws":
            return tenant.aws_names(self.action)
        if self.front_end == "http":
            return [{"stream_name": tenant.name}] if self.method == "POST" else []
        if self.method == "Consumers/Consume":
            consumer = {"consumer_arn": tenant.consumer_arn}
            return [{"stream_name": tenant.name}, consumer]
        fields = surface.request_fields(self.method)
        ways = tenant.grpc_names(self.action.split(":")[1])
        return [way for way in ways if set(way) <= fields]

    def call(self, client, names):
        """Returns the error or the response, as text."""
        try:
            return json.dumps(self._send(client, names))
        except CallError as error:
            return str(error)

    def _send(self, client, names):
        if self.front_end == "aws":
            service = self.action.split(":")[0]
            return client.aws(self.action, **{**AWS_VALUES[service], **names})
        if self.front_end == "http":
            node = client.next_node()
            if self.method == "GET":
                status, body = client.https(node.operations_address, "GET", "/metrics")
            else:
                path = f"/streams/{names.get('stream_name', 'none')}/records"
                status, body = client.https(node.kinesis_address, "POST", path, "{}")
            if "is not authorized" in body:
                raise CallError(f"AccessDenied: {body}")
            return status
        fields = surface.request_fields(self.method)
        request = {name: GRPC_VALUES[name] for name in fields if name in GRPC_VALUES}
        if self.method == "Consumers/Consume":
            with client.stream(self.method, open=names) as stream:
                response = next(stream, None)
                stream.end_requests()
                return response
        if self.front_end == "json":
            return client.api(self.method, **request, **names)
        with client.stream(self.method, **request, **names) as stream:
            stream.end_requests()
            return next(stream, None)


def all_routes():
    routes = [
        Route("http", "kinesis:PutRecords", "POST"),
        Route("http", "trireme:GetMetrics", "GET"),
    ]
    for method, (_, full_name) in surface.rpcs().items():
        service, name = method.split("/")
        if full_name.startswith("trireme."):
            operation = re.sub("PutRecordsStream|ReleaseProducer", "PutRecords", name)
            operation = operation.replace("CreateEncrypted", "Create")
            operation = re.sub("^Consume$", "SubscribeToShard", operation)
            action = f"{PREFIXES.get(service, 'trireme')}:{operation}"
            routes.append(Route("grpc", action, method))
            if name not in STREAMING:
                routes.append(Route("json", action, method))
    for action in surface.declared_actions() - NOT_ON_AWS:
        if action.split(":")[0] in AWS_VALUES:
            routes.append(Route("aws", action))
    routes = [route for route in routes if route.action not in NEED_NO_PERMISSION]

    # Operations that remove something come last, and those on containers after them.
    def order(route):
        removes = re.search(":(Delete|Deregister|Leave)", route.action) is not None
        is_container = route.action.endswith(
            ("DeleteStream", "DeleteRegistry", "DeleteTable", "DeleteUser")
        )
        return removes, is_container, route.action, route.front_end

    return sorted(routes, key=order)


class AuthorizationTest(ProductionTest):
    def setUp(self):
        super().setUp()
        # This node has applied each change of a policy before the next call.
        self.root = self.root.through(self.cluster.nodes[0])
        caller = self.user(allow("ListStreams")).through(self.cluster.nodes[0])
        self.caller = caller.reusing_connections()  # It makes thousands of calls.

    def grant(self, *statements):
        self.root.api(
            "Access/PutUser", user_name=self.caller.name, policy=policy_of(*statements)
        )

    def first_denied(self, route, tenant):
        """A way to name the resource that makes a valid request, which is denied."""
        responses, general = [], None
        for names in [*route.names(tenant), {}]:
            responses.append(route.call(self.caller, names))
            if DENIED.match(responses[-1]):
                if not re.search(r"on resource: \S*[*/] ", responses[-1]):
                    return names
                general = names if general is None else general
        self.assertIsNotNone(general, f"it was never denied: {responses}")
        return general

    def test_every_declared_operation_has_a_route(self):
        routed = {route.action for route in all_routes()}
        self.assertEqual(
            surface.declared_actions() - routed,
            NEED_NO_PERMISSION | DESTINATIONS | {"dynamodb:ConditionCheckItem"},
        )

    def test_a_key_for_one_tenant_cannot_reach_another(self):
        mine, theirs = Tenant(self, "mine"), Tenant(self, "theirs")
        before = theirs.state()
        self.grant(allow("*:*", on=mine.arns()), allow(*DESTINATIONS))
        for route in all_routes():
            with self.subTest(route):
                # It acts on the catalog, which tenants share, and filters its result.
                if route.action != "glue:GetDatabases":
                    self.first_denied(route, theirs)
                ours = route.names(mine)
                everything = {key: value for way in ours for key, value in way.items()}
                # The JSON API passes its requests on to gRPC, and is quicker to call.
                has_twin = route.front_end == "grpc" and not route.method.endswith(
                    STREAMING
                )
                is_aws_kinesis = route.front_end == "aws" and "kinesis" in route.action
                extras = (
                    [everything]
                    if has_twin or is_aws_kinesis
                    else [{}, everything, *ours]
                )
                for names in route.names(theirs):
                    for extra in extras:
                        response = route.call(self.caller, {**extra, **names})
                        if response.startswith("{"):
                            self.assertNotRegex(
                                response, "theirs|dGhlaXJz", (names, extra)
                            )
        self.assertEqual(theirs.state(), before)

    def test_each_action_alone_decides_on_every_front_end(self):
        tenant = Tenant(self, "single")
        for route in all_routes():
            with self.subTest(route):
                action = PARTS_OF_TRANSACTIONS.get(route.action, route.action)
                self.grant(allow("*:*"), deny(action))
                names = self.first_denied(route, tenant)
                if route.action.startswith("trireme:") and not names:
                    continue  # It would change the cluster. cluster_test.py runs it.
                resources = "*" if self.is_global(route) else tenant.arns()
                self.grant(
                    allow(action, *self.also_needed(route), on=resources),
                    allow(*DESTINATIONS),
                )
                self.assertNotRegex(route.call(self.caller, names), DENIED)

    @staticmethod
    def is_global(route):
        """The manual gives these the resource "*"."""
        return re.search(
            "List(Streams|Tables|Registries|Schemas|Queues|Channels|Delivery)|Limits|Account|CreateQueue|Validity|:GetMetrics|MetricData",
            route.action,
        )

    @staticmethod
    def also_needed(route):
        if route.method == "Streams/CreateEncryptedStream":
            return ["StartStreamEncryption"]
        return {
            "kinesis:CreateQueue": ["AssociateStreamsWithQueue"],
            "kinesis:CreateChannel": ["AssociateStreamsWithChannel"],
            "trireme:SearchRecords": ["GetRecords"],
            "trireme:SampleHotKeys": ["GetRecords"],
            "trireme:ReadRejectedRecords": ["GetRecords"],
        }.get(route.action, [])

    def test_later_pages_need_no_further_permission(self):
        tenant = Tenant(self, "paged")
        self.root.api("Queues/CreateQueue", queue_name="paged-2", stream_name="paged")
        self.root.api(
            "Schemas/RegisterSchemaVersion",
            registry_name="paged",
            schema_name="paged",
            schema_definition='["null","string"]',
        )
        stream = {"StreamARN": arn("paged")}
        filtered = {"StreamFilter": [stream]}
        schema = {"SchemaId": {"SchemaArn": tenant.schema_arn}}
        listings = [
            ("kinesis:ListShards", stream, {}, "Shards"),
            ("kinesis:ListStreamConsumers", stream, stream, "Consumers"),
            ("kinesis:ListQueues", filtered, filtered, "QueueSummaries"),
            ("glue:ListSchemaVersions", schema, schema, "Schemas"),
        ]
        for action, first, later, field in listings:
            with self.subTest(action):
                self.grant(allow(action, on=[arn("paged"), tenant.schema_arn]))
                page = self.caller.aws(action, MaxResults=1, **first)
                more = self.caller.aws(
                    action, MaxResults=1, NextToken=page["NextToken"], **later
                )
                self.assertEqual(len(more[field]), 1)
                self.assertNotEqual(more[field], page[field])

    def test_a_page_token_does_not_lead_to_another_registry(self):
        for name in ("early", "late"):
            self.root.aws("glue:CreateRegistry", RegistryName=name)
            self.root.aws(
                "glue:CreateSchema",
                RegistryId={"RegistryName": name},
                SchemaName=name,
                DataFormat="AVRO",
            )
        self.grant(allow("glue:ListSchemas", on="arn:aws:glue:*:*:registry/late"))
        listed = self.caller.api(
            "Schemas/ListSchemas", registry_name="late", next_token="a"
        )
        self.assertEqual([one["schema_name"] for one in listed["schemas"]], ["late"])


if __name__ == "__main__":
    unittest.main()
