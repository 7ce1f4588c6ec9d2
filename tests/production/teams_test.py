"""One team cannot reach another team's destinations, delivery streams or grants."""

import signal
import unittest

from clients import CallError, Client, Key
from deployment import DESTINATIONS, allow, deny, policy_of
from firehose_case import (
    ROLE,
    FirehoseTestCase,
    backup_to,
    delivery_arn,
    function_arn,
    numbered,
    processing,
    s3,
    transform,
)
from processes import wait_for
from production import arn, encoded

ENDPOINTS = "https://127.0.0.1:1/in"
CHANNELS = allow("kinesis:*", "firehose:*")
TRIREME = ("kinesis:*", "firehose:*", "trireme:*")


def objects(pattern):
    return f"arn:aws:s3:::{pattern}"


def create_aws_channel(user, name, stream, storage, **more):
    user.aws(
        "kinesis:CreateChannel",
        ChannelName=name,
        ServiceExecutionRoleARN=ROLE,
        StreamConfigurationList=[
            {
                "StreamARN": arn(stream),
                "RecordConfiguration": {"RecordFormatType": "JSON"},
            }
        ],
        S3DestinationConfiguration={
            "StorageConfiguration": {**storage, "CompressionType": "NONE"},
            **more,
        },
    )


class TeamsTest(FirehoseTestCase):
    @classmethod
    def firehose_settings(cls):
        return {"http_endpoints": [{"url": ENDPOINTS}]}

    def denied(self, text=""):
        return self.assertRaisesRegex(CallError, f"is not authorized.*{text}")

    def ways_to_deliver(self, stream, user, bucket, program, path):
        """By action, each call that would send records to these destinations."""
        names = (f"{user.name}-{bucket}-{number}" for number in range(100))

        def channel(**settings):
            settings = {"bucket": "red", **settings}
            user.api(
                "Channels/CreateChannel",
                channel_name=next(names),
                stream_name=stream,
                settings=settings,
            )

        def aws_channel():
            storage = {"BucketARN": objects(bucket), "ExpectedBucketOwner": "0" * 12}
            create_aws_channel(user, next(names), stream, storage)

        def firehose(kind="ExtendedS3", **settings):
            request = {f"{kind}DestinationConfiguration": settings}
            self.call("CreateDeliveryStream", next(names), user, **request)

        def update(**settings):
            self.update(
                stream, client=user, **{**s3("red"), **processing(), **settings}
            )

        function = processing(transform(program))
        endpoint = {
            "EndpointConfiguration": {"Url": f"{ENDPOINTS}/{path}"},
            "S3Configuration": s3("red"),
        }
        return {
            "s3:PutObject": [
                lambda: channel(bucket=bucket),
                lambda: channel(error_bucket=bucket),
                aws_channel,
                lambda: firehose(**s3(bucket)),
                lambda: firehose(**s3("red", **backup_to(bucket))),
                lambda: self.update(stream, client=user, **s3(bucket)),
            ],
            "lambda:InvokeFunction": [
                lambda: channel(transformer=program.replace(":", ".")),
                lambda: firehose(**s3("red", **function)),
                lambda: update(**function),
            ],
            "http:Post": [lambda: firehose("HttpEndpoint", **endpoint)],
        }

    def test_policies_limit_every_destination(self):
        stream = self.to_s3(self.new_stream("events"))
        for program in ("red", "blue", "blue.prod"):
            self.set_program(program)
        actions = ("s3:*", "lambda:InvokeFunction", "http:Post")
        endpoint = "arn:aws:http:::127.0.0.1:1/in"
        red = [objects("red"), objects("red/*"), function_arn("red"), f"{endpoint}/red"]
        blue = [objects("blue"), function_arn("blue"), f"{endpoint}/blue"]
        only_red = {"Effect": "Deny", "Action": actions, "NotResource": red}
        users = [
            self.user(CHANNELS, *limits)
            for limits in (
                [DESTINATIONS, deny(*actions, on=blue)],
                [DESTINATIONS, deny("*:*", on=blue)],
                [allow(*actions, on=red)],
                [DESTINATIONS, only_red],
                [allow("s3:PutObject", on=objects("red/*"))],
            )
        ]
        roles = "bucket:red", "function:red", f"endpoint:{ENDPOINTS}/red"
        users.append(self.user(roles=[f"deliver:{stream}", "channel:*", *roles]))
        for user in users:
            ways = self.ways_to_deliver(stream, user, "blue", "blue:prod", "./%62lue?x")
            for action, calls in ways.items():
                for number, call in enumerate(calls):
                    with self.subTest((user.name, action, number)), self.denied(action):
                        call()
        self.assertEqual([one for one in self.names() if "-blue-" in one], [])
        for user in (users[2], users[-1]):
            ways = self.ways_to_deliver(stream, user, "red", "red", "red")
            for calls in ways.values():
                for call in calls:
                    call()
        nobody = self.user(CHANNELS)
        ways = self.ways_to_deliver(stream, nobody, "red", "red", "red")
        for call in ways["s3:PutObject"]:
            with self.denied("s3:PutObject on resource: .*red/.*--role bucket:red"):
                call()
        for user, decision in ((users[0], "EXPLICIT_DENY"), (nobody, "IMPLICIT_DENY")):
            decided = self.root.cli(
                "auth simulate", user.name, "s3:PutObject", objects("blue/key")
            )
            self.assertEqual(decided["Decision"], decision)

    def test_a_channel_outlives_the_permission_for_its_bucket(self):
        stream, bucket = self.new_stream("lasting"), self.new_bucket("lasting")
        roles = [f"deliver:{stream}", "channel:lasting"]
        owner = self.user(roles=[*roles, f"bucket:{bucket}"])
        options = "--stream", stream, "--bucket", bucket, "--freshness", 1
        owner.text("channel create", "lasting", *options)
        self.put(stream, ["{}"])
        self.delivered(bucket, 1)
        owner.text("channel redeliver", "lasting")
        other = self.user(roles=roles)
        with self.denied("s3:PutObject"):
            other.text("channel redeliver", "lasting")
        other.text("channel describe", "lasting")
        other.text("channel delete", "lasting")

    def test_a_directory_has_no_other_owner_than_the_cluster(self):
        stream = self.new_stream("owned")
        ours = {"BucketARN": objects("red"), "ExpectedBucketOwner": "000000000000"}
        theirs = {**ours, "ExpectedBucketOwner": "111122223333"}
        for storage, errors in ((theirs, ours), (ours, theirs)):
            with self.assertRaisesRegex(
                CallError, "^InvalidArgument.*ExpectedBucketOwner 111122223333"
            ):
                create_aws_channel(
                    self.root,
                    "owned",
                    stream,
                    storage,
                    DeadLetterQueueS3Configuration=errors,
                )

    def test_no_key_leaves_the_allowed_prefix(self):
        stream = self.new_stream("shared")
        self.new_bucket("shared")

        def create(user, prefix):
            settings = {
                "bucket": "shared",
                "key_template": prefix,
                "error_prefix": "red/errors/",
            }
            user.api(
                "Channels/CreateChannel",
                channel_name=user.name,
                stream_name=stream,
                settings=settings,
            )

        user = self.user(
            CHANNELS, allow("s3:*", on=[objects("shared"), objects("shared/red/*")])
        )
        with self.denied("shared/blue/"):
            create(user, "blue/")
        create(user, "red/")
        user = self.user(roles=[f"deliver:{stream}", "bucket:shared/red"])
        for template in ("redwood/", "red!{MM}/"):
            with self.denied("shared/red"):
                create(user, template)
        create(user, "red/!{MM}/")
        # These allow the keys of today and of the next year, but not all.
        years = [
            objects("shared/red/*"),
            objects("shared/2*"),
            objects("shared/x/*/x/*"),
        ]
        user = self.user(CHANNELS, allow("s3:*", on=years))
        with self.denied("s3:PutObject"):
            create(user, "!{yyyy}/")
        create(user, "x/!{yyyy}/x/")
        for statement in (
            {"Effect": "Deny", "NotAction": TRIREME, "Resource": "*"},
            {"Effect": "Deny", "Action": "*", "NotResource": "arn:aws:kinesis:*"},
        ):
            with self.denied("s3:PutObject.*explicit deny"):
                create(self.user(CHANNELS, DESTINATIONS, statement), "blue/")

    def test_a_deny_on_a_delivery_stream_covers_its_channel_and_its_stream(self):
        name = self.to_s3("payroll")
        records = self.send(name, numbered(3))
        (stream,) = self.backing_streams(name)
        self.root.api("Queues/CreateQueue", queue_name="payroll", stream_name=stream)
        commands = [
            ("get", stream),
            ("put", stream, "--key", "k", "--data", "forged"),
            ("stream delete", stream),
            ("channel describe", name),
            ("channel delete", name),
            ("channel create", "copy", "--stream", stream, "--bucket", "copy"),
            ("queue receive", "payroll"),
        ]
        for action in ("*", "firehose:*"):
            statement = {
                "Effect": "Deny",
                "Action": action,
                "Resource": delivery_arn(name),
            }
            user = self.user(allow(*TRIREME), statement)
            for command in commands:
                with (
                    self.subTest((action, command)),
                    self.denied("deliverystream/payroll"),
                ):
                    user.text(*command)
        user = self.user(CHANNELS, deny("firehose:DeleteDeliveryStream"))
        user.api("Channels/DescribeChannel", channel=name)
        with self.denied("firehose:DeleteDeliveryStream"):
            user.api("Channels/DeleteChannel", channel=name)
        self.assert_delivered(name, records)

    def test_a_new_user_inherits_no_grant_of_a_deleted_namesake(self):
        stream = self.new_stream("granted")
        queue = self.root.api(
            "Queues/CreateQueue", queue_name="granted", stream_name=stream
        )["queue"]
        channel = self.root.api(
            "Channels/CreateChannel",
            channel_name="granted",
            stream_name=stream,
            settings={"bucket": "lake"},
        )["channel"]
        consumer = self.root.aws(
            "kinesis:RegisterStreamConsumer",
            StreamARN=arn(stream),
            ConsumerName="granted",
        )["Consumer"]
        resources = [
            arn(stream),
            queue["queue_arn"],
            channel["channel_arn"],
            consumer["ConsumerARN"],
        ]
        first, other = (self.user(allow("ListStreams")) for _ in range(2))
        principals = [
            f"arn:aws:iam::000000000000:user/{one.name}" for one in (first, other)
        ]
        grant = policy_of(
            {**allow("ListTagsForResource"), "Principal": {"AWS": principals}}
        )

        def put_grants():
            for resource in resources:
                self.root.aws(
                    "kinesis:PutResourcePolicy", ResourceARN=resource, Policy=grant
                )

        def read_all(user):
            for node in self.cluster.nodes:
                self.root.through(node).rpc("Access/ListUsers")
            for resource in resources:
                user.aws("kinesis:ListTagsForResource", ResourceARN=resource)

        put_grants()
        read_all(first)
        self.root.api("Access/DeleteUser", user_name=first.name)
        made = self.root.cli(
            "key create", first.name, "--policy", policy_of(allow("ListStreams"))
        )["AccessKey"]
        second = Client(self.cluster, Key(made["AccessKeyId"], made["SecretAccessKey"]))
        read_all(other)
        for resource in resources:
            with self.subTest(resource), self.denied():
                second.aws("kinesis:ListTagsForResource", ResourceARN=resource)
        put_grants()
        read_all(second)

    def test_a_restarted_node_accepts_no_key_before_it_has_caught_up(self):
        stream = self.new_stream("revoked")
        user = self.user(allow("PutRecord", "trireme:GetClusterStatus"))
        late, *others = self.cluster.nodes
        late.stop()
        self.root.through(others[0]).text("key disable", user.key.id)
        for node in others:
            node.signal(signal.SIGSTOP)
        late.start()
        here = user.through(late)

        def put():
            with self.assertRaises(CallError) as caught:
                here.aws(
                    "kinesis:PutRecord",
                    StreamName=stream,
                    PartitionKey="k",
                    Data=encoded("late"),
                )
            return str(caught.exception)

        try:
            wait_for(
                "the node's status",
                lambda: "node" in here.attempt("cluster status").stdout.lower(),
            )
            self.assertRegex(put(), "has not received the current access keys")
        finally:
            for node in others:
                node.signal(signal.SIGCONT)
        self.cluster.wait_until_healthy()
        self.assertRegex(put(), "^UnrecognizedClient")
        self.assertEqual(self.stored(stream), [])
        last = self.audit_entries(late)[-1]
        self.assertEqual((last["accessKeyId"], last["allowed"]), (user.key.id, False))
        updates = [
            one["disabled"]
            for one in self.audit_entries(others[0])
            if one["action"] == "trireme:UpdateAccessKey"
            and one["resource"].endswith(user.key.id)
        ]
        self.assertEqual(updates, [True])

    def test_puts_are_not_audited(self):
        self.assert_delivered("quiet", self.send(self.to_s3("quiet"), numbered(3)))
        decisions = {
            (one["action"], one["allowed"])
            for node in self.cluster.nodes
            for one in self.audit_entries(node)
        }
        actions = {action for action, _ in decisions}
        self.assertIn("firehose:CreateDeliveryStream", actions)
        self.assertNotIn("firehose:PutRecordBatch", actions)
        self.assertNotIn("firehose:*", actions)
        self.assertNotIn(("s3:PutObject", True), decisions)


if __name__ == "__main__":
    unittest.main()
