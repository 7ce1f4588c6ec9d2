"""Policies as people write them, and the limits between tenants."""

import concurrent.futures
import contextlib
import json
import signal
import time
import unittest

from clients import CallError, Client, Key
from deployment import allow, deny, policy_of
from processes import wait_for
from production import ProductionTest, arn, covers, events, group_arn
from tenant import AVRO, KEY, TABLE_DEFINITION

EVERYTHING = allow("*:*")


class PoliciesTest(ProductionTest):
    def setUp(self):
        super().setUp()
        self.node = self.cluster.nodes[0]
        self.root = self.root.through(self.node)

    def user(self, *statements, roles=()):
        return super().user(*statements, roles=roles).through(self.node)

    def denied(self):
        return self.assertRaisesRegex(CallError, "is not authorized")

    def new_queue(self, name):
        self.new_stream(name)
        self.root.text("queue create", name, "--stream", name)
        return self.put(name, events(20))

    def join(self, client, stream, group):
        return client.rpc(
            "ConsumerGroups/JoinConsumerGroup",
            stream_name=stream,
            group_name=group,
            worker_id=client.name or "root",
        )["worker"]

    def test_a_consumer_group_belongs_to_the_user_that_joined_it_first(self):
        stream = self.new_stream("owned")
        group = {"stream_name": stream, "group_name": "billing"}
        owner, other = (self.user(roles=["consume:own*"]) for _ in range(2))
        operator = self.user(allow("trireme:*ConsumerGroup*", on=arn(stream)))
        worker = self.join(owner, stream, "billing")
        self.join(other, stream, "reports")

        with self.assertRaisesRegex(CallError, "another user.*consume:owned/billing"):
            self.join(other, stream, "billing")
        for method in ("Heartbeat", "Checkpoint", "ReleaseLeases"):
            with self.subTest(method), self.denied():
                other.api(f"ConsumerGroups/{method}", worker=worker)
        for method in ("Reset", "Delete"):
            with self.subTest(method), self.denied():
                operator.rpc(f"ConsumerGroups/{method}ConsumerGroup", **group)
        described = other.cli("group describe", stream, "billing")
        self.assertEqual(described["ConsumerGroupDescription"]["Owners"], [owner.name])
        for user, code in ((owner, 0), (other, 1)):
            call = user.name, "trireme:Checkpoint", "owned/billing", "--check"
            done = self.root.attempt("auth simulate", *call)
            self.assertEqual(min(done.returncode, 1), code, done)

        def with_new_key(*options):
            made = self.root.cli("key create", owner.name, *options)["AccessKey"]
            key = Key(made["AccessKeyId"], made["SecretAccessKey"])
            return Client(self.cluster, key, owner.name).through(self.node)

        rotated = with_new_key()
        for client in (owner, rotated, rotated):
            worker = self.join(client, stream, "billing")
            client.rpc("ConsumerGroups/Heartbeat", worker=worker)
        joins = [
            (one["accessKeyId"], one["allowed"])
            for one in self.audit_entries(self.node)
            if one["resource"] == group_arn(stream, "billing")
            and one["action"] == "trireme:JoinConsumerGroup"
        ]
        self.assertEqual(
            joins, [(owner.key.id, True), (other.key.id, False), (rotated.key.id, True)]
        )
        self.root.text("key delete-user", owner.name)
        with self.denied():
            self.join(with_new_key("--role", "consume:owned"), stream, "billing")

    def test_a_policy_for_one_consumer_group_allows_only_that_group(self):
        stream = self.new_stream("shared")
        lines = self.put(stream, events(20))
        group = {"stream_name": stream, "group_name": "billing"}
        for name in ("billing", "reports"):
            worker = self.join(self.root, stream, name)
            self.root.rpc("ConsumerGroups/LeaveConsumerGroup", worker=worker)
        member = self.user(roles=["consume:shared/bill*"])
        self.assertCountEqual(self.consume(member, stream, "billing", 20), lines)
        for name in ("reports", "new"):
            with self.subTest(name), self.denied():
                self.join(member, stream, name)
        lag = {"stream_name": stream, "kind": "CONSUMER_GROUP"}
        member.api("Inspection/GetReaderLag", name="billing", **lag)
        with self.denied():
            member.api("Inspection/GetReaderLag", name="reports", **lag)
        listed = member.api("Inspection/ListAccessibleResources", include_readers=True)
        self.assertEqual([one["name"] for one in listed["readers"]], ["billing"])

        barred = self.user(EVERYTHING, deny("*:*", on=group_arn(stream, "billing")))
        self.join(barred, stream, "reports")
        with self.assertRaisesRegex(CallError, "explicit deny"):
            barred.rpc("ConsumerGroups/DescribeConsumerGroup", **group)

        worker = self.join(member, stream, "billing")
        member.rpc("ConsumerGroups/LeaveConsumerGroup", worker=worker)
        self.root.rpc("ConsumerGroups/DeleteConsumerGroup", **group)
        with self.assertRaisesRegex(CallError, "the group was deleted"):
            member.rpc("ConsumerGroups/Heartbeat", worker=worker)

    def test_a_deny_on_a_stream_covers_its_queues_channels_and_consumers(self):
        lines = self.new_queue("secret")
        self.root.text(
            "channel create",
            "secret",
            "--stream",
            "secret",
            "--bucket",
            self.new_bucket("secret"),
        )
        consumer = self.root.api(
            "Streams/RegisterStreamConsumer",
            stream_name="secret",
            consumer_name="reader",
        )["consumer"]
        outsider = self.user(EVERYTHING, deny("*:*", on=arn("secret")))
        operator = self.user(EVERYTHING, deny("GetRecords", on=arn("secret")))
        for user in (outsider, operator):
            with self.denied():
                user.text("queue receive", "secret")
            with self.denied():
                user.text("queue create", "copy", "--stream", "secret")
            with self.denied():
                user.text(
                    "channel create", "copy", "--stream", "secret", "--bucket", "secret"
                )
        with self.denied():
            outsider.text("channel delete", "secret")
        with self.denied():
            outsider.rpc(
                "Records/SubscribeToShard", consumer_arn=consumer["consumer_arn"]
            )
        operator.text("queue describe", "secret")
        # A Deny of everything else leaves the queue's worker its queue.
        only_queue = {
            "Effect": "Deny",
            "Action": "*",
            "NotResource": "arn:aws:kinesis:*:*:queue/secret",
        }
        worker = self.user(EVERYTHING, only_queue)
        received = worker.rpc(
            "Queues/ReceiveQueueRecords", queue="secret", wait_time_seconds=20
        )
        self.assertTrue(0 < len(received["records"]) <= len(lines))

    def test_a_deny_by_tag_holds_at_a_node_that_does_not_know_the_stream_yet(self):
        secret = {"StringEquals": {"aws:ResourceTag/level": "secret"}}
        lagging = self.cluster.nodes[2]
        user = self.user(allow("*"), deny("*", Condition=secret)).through(lagging)
        record = {"StreamName": "hidden", "PartitionKey": "k", "Data": "eA=="}
        calls = (
            lambda: user.rpc("Streams/DescribeStreamSummary", stream_name="hidden"),
            lambda: user.aws("kinesis:PutRecord", **record),
        )
        with concurrent.futures.ThreadPoolExecutor() as threads:
            lagging.proxy.send_signal(signal.SIGSTOP)
            try:
                self.root.text(
                    "stream create", "hidden", "--tags", "level=secret", "--wait"
                )
                waiting = [threads.submit(call) for call in calls]
                # By the time this has failed, the other calls wait at the node.
                probe = user.attempt("stream describe", "hidden", timeout="1s")
                self.assertNotEqual(probe.returncode, 0)
            finally:
                lagging.proxy.send_signal(signal.SIGCONT)
            for call in waiting:
                with self.denied():
                    call.result()
        self.cluster.wait_until_healthy()

    def test_the_role_receive_takes_a_name_or_a_pattern(self):
        lines = self.new_queue("work")
        queue_id = self.root.api("Queues/DescribeQueue", queue="work")["queue"][
            "queue_arn"
        ].split("/")[1]
        with self.denied():
            self.user(roles=[f"receive:{queue_id[0]}*"]).text("queue receive", "work")
        self.user(roles=["receive:wo*"]).text("queue describe", "work")
        self.assertCountEqual(
            self.drain_queue(self.user(roles=["receive:work"]), "work", lines), lines
        )

    def test_a_guarded_tag_can_be_neither_set_nor_removed(self):
        stream = self.new_stream("guarded")
        self.root.api(
            "Streams/AddTagsToStream", stream_name=stream, tags={"Env": "prod"}
        )
        self.root.aws("dynamodb:CreateTable", TableName="guarded", **TABLE_DEFINITION)
        self.root.aws("glue:CreateRegistry", RegistryName="guarded")
        condition = {"ForAnyValue:StringEquals": {"aws:TagKeys": "Env"}}
        user = self.user(EVERYTHING, deny("*:*Tag*", Condition=condition))
        table = {"ResourceArn": "arn:aws:dynamodb:us-east-1:000000000000:table/guarded"}
        registry = {
            "ResourceArn": "arn:aws:glue:us-east-1:000000000000:registry/guarded"
        }
        for key in ("Env", "Team"):
            keys, tags, pairs = ["Other", key], {key: "x"}, [{"Key": key, "Value": "x"}]
            calls = [
                (
                    user.rpc,
                    "Streams/RemoveTagsFromStream",
                    {"stream_name": stream, "tag_keys": keys},
                ),
                (
                    user.rpc,
                    "Streams/UntagResource",
                    {"resource_arn": arn(stream), "tag_keys": keys},
                ),
                (
                    user.rpc,
                    "Streams/CreateStream",
                    {"stream_name": "new", "shard_count": 1, "tags": tags},
                ),
                (
                    user.aws,
                    "kinesis:RemoveTagsFromStream",
                    {"StreamName": stream, "TagKeys": keys},
                ),
                (
                    user.aws,
                    "kinesis:UntagResource",
                    {"ResourceARN": arn(stream), "TagKeys": keys},
                ),
                (
                    user.aws,
                    "kinesis:TagResource",
                    {"ResourceARN": arn(stream), "Tags": tags},
                ),
                (user.aws, "dynamodb:TagResource", {**table, "Tags": pairs}),
                (user.aws, "dynamodb:UntagResource", {**table, "TagKeys": keys}),
                (
                    user.aws,
                    "dynamodb:CreateTable",
                    {"TableName": "new", "Tags": pairs, **TABLE_DEFINITION},
                ),
                (user.aws, "glue:TagResource", {**registry, "TagsToAdd": tags}),
                (user.aws, "glue:UntagResource", {**registry, "TagsToRemove": keys}),
            ]
            for call, name, request in calls:
                expected = self.denied() if key == "Env" else contextlib.nullcontext()
                with self.subTest(name, key=key), expected:
                    call(name, **request)

    def test_every_port_counts_as_secure_transport(self):
        user = self.user(
            EVERYTHING,
            deny("*:*", Condition={"Bool": {"aws:SecureTransport": "false"}}),
        )
        self.assertEqual(
            user.rpc("Streams/DescribeLimits"), user.api("Streams/DescribeLimits")
        )
        self.assertIn("ShardLimit", user.aws("kinesis:DescribeLimits"))

    def test_a_deny_on_a_schema_or_its_registry_holds_for_a_version_id(self):
        self.root.text("schema create", "private", "--definition", AVRO)
        version = self.root.api("Schemas/GetSchemaVersion", schema_name="private")[
            "version"
        ]["schema_version_id"]
        for resource in (
            "schema/default-registry/private",
            "registry/default-registry",
        ):
            user = self.user(
                EVERYTHING, deny("glue:*", on=f"arn:aws:glue:*:*:{resource}")
            )
            with self.denied():
                user.text("schema delete", "private")
            with self.denied():
                user.aws("glue:GetSchemaVersion", SchemaVersionId=version)
        # Release 0.2 had these names for gRPC.
        self.user(allow("trireme:DeleteSchema")).text("schema delete", "private")

    def test_the_role_kcl_covers_the_tables_of_one_application(self):
        user = self.user(roles=["kcl:app"])
        for table in ("app", "app-CoordinatorState", "app-WorkerMetricStats"):
            user.aws("dynamodb:CreateTable", TableName=table, **TABLE_DEFINITION)
        with self.denied():
            user.aws("dynamodb:CreateTable", TableName="apple", **TABLE_DEFINITION)
        for table in ("trireme.queues", "trireme.channels", "trireme.schemas"):
            with self.assertRaisesRegex(CallError, "reserved for internal use"):
                self.root.aws(
                    "dynamodb:CreateTable", TableName=table, **TABLE_DEFINITION
                )

    def test_the_role_schemas_can_be_limited_to_a_registry(self):
        user = self.user(roles=["schemas:shop"])
        schema = {"SchemaName": "order", "DataFormat": "AVRO"}
        for registry in ("shop", "billing"):
            self.root.aws("glue:CreateRegistry", RegistryName=registry)
        user.aws("glue:CreateSchema", RegistryId={"RegistryName": "shop"}, **schema)
        with self.denied():
            user.aws(
                "glue:CreateSchema", RegistryId={"RegistryName": "billing"}, **schema
            )

    def test_mistakes_in_policies_are_reported(self):
        stream = self.new_stream("careless")
        typo = deny("PutRecrod", on=arn(stream).replace("stream/", "streams/"))
        commands = [
            ("key create", "careless", "--policy", policy_of(typo)),
            (
                "resource put-resource-policy",
                arn(stream),
                "--policy",
                policy_of({**typo, "Principal": "*"}),
            ),
        ]
        for command in commands:
            done = self.root.attempt(*command)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertRegex(done.stderr, 'PutRecrod.*did you mean "kinesis:PutRecord"')
            self.assertRegex(done.stderr, '"streams"; did you mean "stream"')
        nobody = {"AWS": "arn:aws:iam::000000000000:user/nobody"}
        policy = policy_of(deny("PutRecord", on=arn(stream), Principal=nobody))
        done = self.root.attempt(*commands[1][:-1], policy)
        self.assertIn('there is no user or role "nobody"', done.stderr)
        with self.assertRaisesRegex(CallError, "Statements.*did you mean .*Statement"):
            self.root.aws(
                "kinesis:PutResourcePolicy",
                ResourceARN=arn(stream),
                Policy='{"Statements": []}',
            )

    @covers("auth simulate", "Access/SimulateAccess")
    def test_a_simulation_names_the_deciding_statement(self):
        self.new_queue("simulated")
        office = {"NotIpAddress": {"aws:SourceIp": "10.0.0.0/8"}}
        statements = [
            allow("Get*", "Receive*"),
            deny("GetRecords", on=arn("simulated"), Condition=office),
            allow("CreateQueue", on="arn:aws:kinesis:*:*:queue/mine-*"),
            allow("AssociateStreamsWithQueue"),
        ]
        name = self.user(*statements).name
        admin = self.user(allow("trireme:SimulateAccess"))

        def simulate(*arguments):
            decided = admin.cli("auth simulate", name, *arguments)
            return decided["Decision"], decided["Action"], decided.get("Statement")

        receive = "kinesis:ReceiveQueueRecords"
        self.assertEqual(
            simulate(receive, "simulated"),
            ("EXPLICIT_DENY", "kinesis:GetRecords", statements[1]),
        )
        self.assertEqual(
            simulate(receive, "simulated", "--source-ip", "10.1.1.1"),
            ("ALLOW", receive, statements[0]),
        )
        for queue, decision in (("mine-1", "ALLOW"), ("other", "IMPLICIT_DENY")):
            decided = simulate("kinesis:CreateQueue", queue, "--stream", "another")
            self.assertEqual(decided[0], decision)
        self.assertEqual(
            simulate("dynamodb:Scan", "leases"),
            ("IMPLICIT_DENY", "dynamodb:Scan", None),
        )
        self.assertEqual(
            admin.attempt(
                "auth simulate", name, "kinesis:ListStreams", "*", "--check"
            ).returncode,
            1,
        )
        decided = admin.rpc(
            "Access/SimulateAccess",
            user_name=name,
            action="kinesis:GetRecords",
            resource="simulated",
        )
        self.assertEqual(
            (decided["decision"], decided["statement_index"], decided["resource"]),
            ("EXPLICIT_DENY", 1, arn("simulated")),
        )
        with self.assertRaisesRegex(CallError, "did you mean kinesis:PutRecord"):
            admin.rpc(
                "Access/SimulateAccess",
                user_name=name,
                action="kinesis:PutRecrod",
                resource="*",
            )

    def test_no_input_makes_the_metrics_invalid(self):
        user = self.user(EVERYTHING)
        for dimensions in (
            {"shard-id": "1", "shard_id": "2"},
            {"shard_id": "2", "shard-id": "1", "empty": ""},
        ):
            listed = [
                {"Name": name, "Value": value} for name, value in dimensions.items()
            ]
            user.aws(
                "cloudwatch:PutMetricData",
                Namespace="app",
                MetricData=[{"MetricName": "m", "Value": 1, "Dimensions": listed}],
            )
        user.form(
            "cloudwatch:PutMetricData",
            Namespace=b"\xff",
            **{"MetricData.member.1.MetricName": "x" + "é" * 600},
        )
        with self.assertRaisesRegex(CallError, "^UnknownOperation"):
            user.aws("dynamodb:Invented")
        metrics = self.root.metrics()
        labels = 'namespace="app",metric="m",unit="",'
        labels += 'dimension_shard_id="1",dimension_shard_id_2="2"'
        self.assertEqual(metrics[f"trireme_client_metric_sum{{{labels}}}"], 2)
        self.assertNotIn("Invented", json.dumps(metrics))

    def test_items_expire_by_their_time_to_live(self):
        user = self.user(roles=["kcl:locks"])
        table = {"TableName": "locks"}
        user.aws("dynamodb:CreateTable", **table, **TABLE_DEFINITION)
        user.aws(
            "dynamodb:UpdateTimeToLive",
            **table,
            TimeToLiveSpecification={"AttributeName": "until", "Enabled": True},
        )
        self.assertEqual(
            user.aws("dynamodb:DescribeTimeToLive", **table)["TimeToLiveDescription"],
            {"AttributeName": "until", "TimeToLiveStatus": "ENABLED"},
        )
        now = int(time.time())
        kept = {
            "future": {"N": str(now + 3600)},
            "ancient": {"N": "1"},
            "text": {"S": str(now - 5)},
        }
        for key, until in {**kept, "past": {"N": str(now - 5)}}.items():
            user.aws(
                "dynamodb:PutItem", **table, Item={"id": {"S": key}, "until": until}
            )

        def keys():
            return {
                item["id"]["S"] for item in user.aws("dynamodb:Scan", **table)["Items"]
            }

        wait_for("the item to expire", lambda: "past" not in keys())
        self.assertEqual(keys(), set(kept))


class QuotaTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()
        cls.cluster.settings["dynamodb"] = {"max_tables": 3, "max_size": "1MiB"}
        cls.cluster.start()

    def test_a_full_quota_stops_only_applications(self):
        greedy = self.user(roles=["kcl:table*"]).through(self.cluster.nodes[0])
        for number in range(3):
            greedy.aws(
                "dynamodb:CreateTable", TableName=f"table{number}", **TABLE_DEFINITION
            )
        with self.assertRaisesRegex(CallError, "limit of 3 DynamoDB tables"):
            greedy.aws("dynamodb:CreateTable", TableName="table3", **TABLE_DEFINITION)
        for size in (100_000, 10_000, 500, 1):
            with self.assertRaisesRegex(CallError, "limit of 1048576 bytes"):
                for number in range(100):
                    item = {"id": {"S": f"{size}-{number}"}, "text": {"S": "x" * size}}
                    greedy.aws("dynamodb:PutItem", TableName="table0", Item=item)

        stream = self.new_stream("unaffected")
        self.root.text("queue create", "work", "--stream", stream)
        self.root.text("schema create", "orders", "--definition", AVRO)
        self.root.text(
            "channel create",
            "lake",
            "--stream",
            stream,
            "--bucket",
            self.new_bucket("lake"),
        )
        self.root.text("key disable", self.user(roles=["view"]).key.id)
        # The cluster's new rows have not taken anything from the applications either.
        greedy.aws(
            "dynamodb:DeleteItem", TableName="table0", Key={"id": {"S": "500-0"}}
        )
        greedy.aws("dynamodb:PutItem", TableName="table0", Item=KEY)
        metrics = self.root.metrics()
        self.assertEqual(metrics['trireme_quota_used{quota="dynamodb_tables"}'], 3)
        self.assertEqual(metrics['trireme_quota_limit{quota="dynamodb_bytes"}'], 2**20)


if __name__ == "__main__":
    unittest.main()
