"""The endpoint beside the model of botocore: operations, members, what
these may be, and errors.

    conformance.py FOLDER

FOLDER has a botocore: the pinned one, or the newest (../newest_model). Every
member of every operation is sent values that the model refuses; the endpoint
must refuse them for the same reasons, and name no others. Then a tour calls every
operation and checks each answer. What differs on purpose is in DIFFERENCES, with
the reason; one that is not needed any more fails, too.
"""

import base64
import collections
import json
import os
import re
import sys
import time
import urllib.error
import urllib.request

sys.path.insert(0, sys.argv[1])

import botocore  # noqa: E402
from botocore.auth import SigV4Auth  # noqa: E402
from botocore.awsrequest import AWSRequest  # noqa: E402
from botocore.credentials import Credentials  # noqa: E402
from botocore.eventstream import EventStreamBuffer  # noqa: E402
from botocore.loaders import Loader  # noqa: E402

MODEL = Loader().load_service_model("kinesis", "service-2")
SHAPES = MODEL["shapes"]

THROTTLED = "only who writes too fast gets one, as other tests do"
DIFFERENCES = {
    **{
        (
            name,
            "never has ChannelStatusReason",
        ): "nothing keeps its records from the bucket"
        for name in ("ChannelDescription", "ChannelSummary")
    },
    (
        "StreamDescriptionSummary",
        "never has StreamId",
    ): "SDKs that know one call a host of AWS, whatever endpoint is set",
    (
        "GetRecordsInputLimit",
        "lacks: Member must have value less than or equal to 10000",
    ): "InvalidArgumentException says it, as its documentation has it",
    **{
        (
            name,
            "lacks: Member must satisfy regular expression pattern: "
            + SHAPES[name]["pattern"],
        ): "GetRecords tells first that its iterator is none"
        for name in ("StreamARN", "StreamId")
    },
    (
        "Policy",
        "adds: Member must have length greater than or equal to 1",
    ): "the service refuses an empty policy in words that nobody knows",
    (
        "MinimumThroughputBillingCommitmentOutput",
        "never has EndedAt",
    ): "a commitment lasts a day at least",
    (
        "SubscribeToShardEvent",
        "has no ContinuationSequenceNumber",
    ): "at its end a shard has none, and the KCL knows the end by that",
    ("PutRecordsResultEntry", "never has ErrorCode"): THROTTLED,
    ("PutRecordsResultEntry", "never has ErrorMessage"): THROTTLED,
}
# Of any operation, whatever the model lists.
COMMON_ERRORS = {
    "ValidationException",
    "SerializationException",
    "AccessDeniedException",
    "UnknownOperationException",
}

# Members that are refused where they are given.
LEFT_OUT = {
    "S3TablesDestinationConfiguration": "objects go to buckets alone",
    "GSRSchemaARN": "it is for S3 tables",
    "EncryptionConfiguration": "there is no KMS",
}

URL = os.environ["AWS_ENDPOINT_URL"]
CREDENTIALS = Credentials(
    os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"]
)

differences = {}  # (what differs, how): where it shows
seen = collections.defaultdict(set)  # Members of answers, by shape.
toured = set()  # Operations that have succeeded.


def differs(what, how, where=""):
    differences.setdefault((what, how), where)


def send(operation, request):
    """(code of the error or "", the answer)"""
    signed = AWSRequest(
        "POST",
        URL + "/",
        data=json.dumps(request).encode(),
        headers={
            "Content-Type": "application/x-amz-json-1.1",
            "X-Amz-Target": "%s.%s" % (MODEL["metadata"]["targetPrefix"], operation),
        },
    )
    SigV4Auth(CREDENTIALS, "kinesis", os.environ["AWS_REGION"]).add_auth(signed)
    asked = urllib.request.Request(
        URL + "/", data=signed.body, headers=dict(signed.headers.items())
    )
    try:
        with urllib.request.urlopen(asked) as answer:
            if operation == "SubscribeToShard":
                return "", first_events(answer)
            return "", json.loads(answer.read() or b"{}")
    except urllib.error.HTTPError as error:
        answer = json.loads(error.read())
    code = answer["__type"].split("#")[-1]
    listed = {
        error["shape"] for error in MODEL["operations"][operation].get("errors", [])
    }
    if code not in listed | COMMON_ERRORS:
        differs(operation, "fails with " + code, answer.get("message", ""))
    return code, answer


def first_events(answer):
    """Of a subscription: the members of its event stream that came first."""
    buffer, events = EventStreamBuffer(), {}
    while "SubscribeToShardEvent" not in events:
        buffer.add_data(answer.read1(65536))
        for event in buffer:
            kind = event.headers[":event-type"]
            if kind != "initial-response":
                events[kind] = json.loads(event.payload)
    return {"EventStream": events}


# --- What requests may hold ---


def expected(shape, value):
    """Constraints of the model that `value` breaks, as the service says it."""
    told = set()
    low, high = shape.get("min"), shape.get("max")
    if shape["type"] in ("integer", "long"):
        size, what = value, "value"
    else:
        size, what = len(value), "length"
    if low is not None and size < low:
        told.add("Member must have %s greater than or equal to %d" % (what, low))
    if high is not None and size > high:
        told.add("Member must have %s less than or equal to %d" % (what, high))
    pattern = shape.get("pattern")
    if pattern and not re.fullmatch(pattern, value):
        # The service shows it without anchors around all of it.
        whole = re.fullmatch(r"\^\((.*)\)\$", pattern)
        told.add(
            "Member must satisfy regular expression pattern: "
            + (whole[1] if whole else pattern)
        )
    if "enum" in shape and value not in shape["enum"]:
        told.add(enum_constraint(shape["enum"]))
    return told


def enum_constraint(values):
    return "Member must satisfy enum value set: [%s]" % ", ".join(sorted(values))


def normal(constraint):
    found = re.fullmatch(r"Member must satisfy enum value set: \[(.*)\]", constraint)
    return enum_constraint(found[1].split(", ")) if found else constraint


def violations(message):
    """Constraints by the path of the member that breaks them."""
    told = collections.defaultdict(set)
    parts = re.split(r"; (?=Value )", message.split(" detected: ", 1)[-1])
    for part in parts:
        found = re.match(
            r"Value .* at '([^']*)' failed to satisfy constraint: (.*)", part, re.DOTALL
        )
        if found:
            told[found[1]].add(normal(found[2]))
    return told


def wrong_values(shape):
    """Some that together break all constraints of the shape."""
    kind, low, high = shape["type"], shape.get("min"), shape.get("max")
    if kind == "string":
        yield ""
        yield "\x01" * (min(high or 200, 2**20) + 1)
        yield "\x01" * (low or 1)
    elif kind in ("integer", "long"):
        yield -1 if low is None else low - 1
        if high is not None:
            yield high + 1
    elif kind == "blob":
        yield b"x" * (high + 1)
    elif kind == "list":
        yield []
        if high is not None:
            yield [example(shape["member"]["shape"])] * (high + 1)
    elif kind == "map":
        yield {}
        yield {"key %d" % i: "" for i in range(high + 1)}


ARN = "arn:aws:kinesis:us-east-1:000000000000:stream/none"
EXAMPLES = {
    "StreamARN": ARN,
    "ResourceARN": ARN,
    "HashKey": "1",
    "ConsumerARN": ARN + "/consumer/c:1",
    "MaxRecordSizeInKiB": 1024,
    "RoleARN": "arn:aws:iam::000000000000:role/any",
    "BucketARN": "arn:aws:s3:::none",
    "ExpectedBucketOwner": "000000000000",
}


def example(shape_name):
    """A value that nothing is wrong with."""
    shape = SHAPES[shape_name]
    if shape_name in EXAMPLES:
        return EXAMPLES[shape_name]
    if shape["type"] == "structure":
        return {
            name: example(shape["members"][name]["shape"])
            for name in shape.get("required", [])
        }
    if shape["type"] == "list":
        return [example(shape["member"]["shape"])]
    if shape["type"] == "map":
        return {"key": "value"}
    if shape["type"] in ("string", "blob"):
        return shape["enum"][0] if "enum" in shape else "none"
    return True if shape["type"] == "boolean" else 1


def told_name(member):
    """StreamARN is streamARN in messages."""
    return member[0].lower() + member[1:]


def members_of(shape_name, path=(), wrap=lambda value: value):
    """(path, shape, a function that makes a request with a value there)"""
    for name, member in SHAPES[shape_name]["members"].items():
        if name in LEFT_OUT:
            continue
        inner = SHAPES[member["shape"]]

        def put(value, name=name, wrap=wrap):
            return wrap({**example(shape_name), name: value})

        at = path + (told_name(name),)
        yield at, member["shape"], put
        if inner["type"] == "structure":
            yield from members_of(member["shape"], at, put)
        elif inner["type"] == "list":
            element = inner["member"]["shape"]
            first = at + ("1", "member")

            def put_first(value, put=put):
                return put([value])

            if SHAPES[element]["type"] == "structure":
                yield from members_of(element, first, put_first)


def in_json(value):
    return base64.b64encode(value).decode() if isinstance(value, bytes) else value


def check_requests(name, operation):
    send(
        name,
        {"StreamName": "none", **example(operation["input"]["shape"])}
        if "input" in operation
        else {},
    )
    code, answer = send(name, {})
    if code == "UnknownOperationException":
        return differs(name, "is not there")
    if "input" not in operation:
        return None
    nulls = {
        path
        for path, told in violations(answer.get("message", "")).items()
        if "Member must not be null" in told
    }
    wanted = {
        told_name(member)
        for member in SHAPES[operation["input"]["shape"]].get("required", [])
    }
    if nulls != wanted:
        differs(name, "wants %s, not %s" % (sorted(nulls), sorted(wanted)))
    for path, shape_name, put in members_of(operation["input"]["shape"]):
        member = SHAPES[shape_name]
        for value in wrong_values(member):
            code, answer = send(name, put(in_json(value)))
            told = violations(answer.get("message", ""))[".".join(path)]
            must = expected(member, value)
            at = "%s of %s" % (".".join(path), name)
            # Of several it may tell some first.
            for constraint in must if len(must) == 1 or not told else ():
                if constraint not in told:
                    differs(shape_name, "lacks: " + constraint, at)
            for constraint in told - must - {"Member must not be null"}:
                differs(shape_name, "adds: " + constraint, at)
    return None


# --- What answers hold ---

KINDS = {
    "string": str,
    "integer": int,
    "long": int,
    "boolean": bool,
    "blob": str,
    "timestamp": (int, float),
    "list": list,
    "map": dict,
    "structure": dict,
}


def check_answer(shape_name, value, where):
    shape = SHAPES[shape_name]
    if not isinstance(value, KINDS[shape["type"]]):
        return differs(shape_name, "%s is %r" % (where, value))
    if shape["type"] == "list":
        for element in value:
            check_answer(shape["member"]["shape"], element, where)
    if shape["type"] == "string" and "enum" in shape and value not in shape["enum"]:
        differs(shape_name, "%s is %s" % (where, value))
    if shape["type"] != "structure":
        return None
    for name, member in value.items():
        if name not in shape["members"]:
            differs(shape_name, "has " + name, where)
            continue
        seen[shape_name].add(name)
        check_answer(shape["members"][name]["shape"], member, "%s.%s" % (where, name))
    for name in shape.get("required", []):
        if name not in value:
            differs(shape_name, "has no " + name, where)
    return None


def call(name, **request):
    """One that succeeds."""
    code, answer = send(name, request)
    assert not code, "%s: %s: %s" % (name, code, answer)
    operation = MODEL["operations"][name]
    if "output" in operation:
        check_answer(operation["output"]["shape"], answer, name)
    elif answer:
        differs(name, "answers %s" % answer)
    toured.add(name)
    return answer


def until(what, condition):
    deadline = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < deadline, "waited 30 s for " + what
        time.sleep(0.05)


def queue_tour(stream_arn):
    """Of a stream that has no queues; two records come and go."""
    made = call(
        "CreateQueue",
        QueueName="work",
        StreamConfigurationList=[
            {"StreamARN": stream_arn, "StartingPosition": {"Type": "LATEST"}}
        ],
        QueueAttributes={
            "VisibilityTimeoutSeconds": 1,
            "DeadLetterConfiguration": {"TargetType": "BUILT_IN", "MaxReceiveCount": 1},
        },
        Tags={"a": "b"},
    )["QueueDescription"]
    of = {"QueueARN": made["QueueARN"]}

    def settled():
        return (
            call("DescribeQueue", **of)["QueueDescription"]["QueueStatus"] == "ACTIVE"
        )

    until("CreateQueue", settled)
    call("TagResource", ResourceARN=made["QueueARN"], Tags={"c": "d"})
    tags = call("ListTagsForResource", ResourceARN=made["QueueARN"])["Tags"]
    assert [tag["Key"] for tag in tags] == ["a", "c"], tags
    call(
        "CreateQueue",
        QueueName="other",
        StreamConfigurationList=[{"StreamARN": stream_arn}],
    )
    call("ListQueues", MaxResults=1)
    call("DescribeStreamSummary", StreamARN=stream_arn)
    for _ in range(2):
        call(
            "PutRecord", StreamARN=stream_arn, Data=in_json(b"data"), PartitionKey="key"
        )

    def settle(operation, handles, **more):
        return call(
            operation,
            **of,
            Entries=[{"ReceiptHandle": handle, **more} for handle in handles],
        )

    def receive(operation):
        return [
            record["ReceiptHandle"]
            for record in call(operation, **of, Limit=1, WaitTimeSeconds=10)[
                "QueueRecords"
            ]
        ]

    first = receive("ReceiveQueueRecords")
    settle("UpdateQueueRecordsVisibility", first + ["none"], VisibilityTimeoutSeconds=0)
    # It was received as often as may be.
    dead = receive("ReceiveDeadLetterQueueRecords")
    settle(
        "UpdateDeadLetterQueueRecordsVisibility",
        dead + ["none"],
        VisibilityTimeoutSeconds=10,
    )
    settle("RestoreDeadLetterQueueRecords", dead + ["none"])
    settle("AcknowledgeQueueRecords", receive("ReceiveQueueRecords") + ["none"])
    receive("ReceiveQueueRecords")
    settle(
        "AcknowledgeDeadLetterQueueRecords",
        receive("ReceiveDeadLetterQueueRecords") + ["none"],
    )
    call("UpdateQueue", **of, QueueAttributes={"VisibilityTimeoutSeconds": 2})
    until("UpdateQueue", settled)
    for queue in call("ListQueues", StreamFilter=[{"StreamARN": stream_arn}])[
        "QueueSummaries"
    ]:
        call("DeleteQueue", QueueARN=queue["QueueARN"])
    until("DeleteQueue", lambda: not call("ListQueues")["QueueSummaries"])


def channel_tour(stream_arn):
    """Of a stream that has no channels; a record becomes an object."""
    bucket = {"BucketARN": "arn:aws:s3:::lake", "ExpectedBucketOwner": "000000000000"}
    destination = {
        "DataFreshnessInSeconds": 1,
        "DeadLetterQueueS3Configuration": {**bucket, "ErrorOutputPrefix": "errors/"},
        "StorageConfiguration": {
            **bucket,
            "OutputKeyTemplate": "all/!{yyyy}!{extension}",
            "CompressionType": "NONE",
        },
    }

    def create(name):
        return call(
            "CreateChannel",
            ChannelName=name,
            ServiceExecutionRoleARN="arn:aws:iam::000000000000:role/any",
            StreamConfigurationList=[
                {
                    "StreamARN": stream_arn,
                    "RecordConfiguration": {"RecordFormatType": "JSON"},
                }
            ],
            S3DestinationConfiguration=destination,
            LoggingConfiguration={"CloudWatchLogs": {"Enabled": True}},
            Tags={"a": "b"},
        )["ChannelDescription"]["ChannelARN"]

    arn = create("lake")

    def settled():
        return (
            call("DescribeChannel", ChannelARN=arn)["ChannelDescription"][
                "ChannelStatus"
            ]
            == "ACTIVE"
        )

    until("CreateChannel", settled)
    create("other")
    call("ListChannels", MaxResults=1)
    call("DescribeStreamSummary", StreamARN=stream_arn)
    call("DescribeLimits")
    call(
        "PutRecord", StreamARN=stream_arn, Data=in_json(b'{"a": 1}'), PartitionKey="key"
    )
    folder = os.path.join(os.environ["COMPAT_FOLDER"], "buckets/lake/all")

    def objects():  # One that is being written is hidden.
        return (
            [name for name in os.listdir(folder) if name[0] != "."]
            if os.path.isdir(folder)
            else []
        )

    until("an object of each channel", lambda: len(objects()) == 2)
    for name in objects():
        with open(os.path.join(folder, name)) as lines:
            assert lines.read() == '{"a": 1}\n', name
    call(
        "UpdateChannel",
        ChannelARN=arn,
        S3DestinationConfiguration={"DataFreshnessInSeconds": 300},
    )
    until("UpdateChannel", settled)
    for channel in call("ListChannels", StreamFilter=[{"StreamARN": stream_arn}])[
        "ChannelSummaries"
    ]:
        call("DeleteChannel", ChannelARN=channel["ChannelARN"])
    until("DeleteChannel", lambda: not call("ListChannels")["ChannelSummaries"])


def tour():
    """Every operation succeeds once, and fails for a stream that is not."""
    name, shard = "conformance", "shardId-00000000000%d"
    call("CreateStream", StreamName=name, ShardCount=2, Tags={"a": "b"})

    def summary():
        return call("DescribeStreamSummary", StreamName=name)[
            "StreamDescriptionSummary"
        ]

    def settled():
        return summary()["StreamStatus"] == "ACTIVE"

    def change(operation, **request):
        call(operation, **request)
        until(operation, settled)

    until("CreateStream", settled)
    of = {"StreamName": name}
    arn = summary()["StreamARN"]
    record = {"Data": in_json(b"data"), "PartitionKey": "key"}
    call("PutRecord", **of, **record)
    call("PutRecords", **of, Records=[record, record])
    for place in range(2):
        position = call(
            "GetShardIterator",
            **of,
            ShardId=shard % place,
            ShardIteratorType="TRIM_HORIZON",
        )["ShardIterator"]
        call("GetRecords", ShardIterator=position)
    call("CreateStream", StreamName="other", ShardCount=1)
    until("two pages", lambda: "NextToken" in call("ListStreams", Limit=1))
    call("RegisterStreamConsumer", StreamARN=arn, ConsumerName="c")
    call("RegisterStreamConsumer", StreamARN=arn, ConsumerName="d")
    consumer = call("DescribeStreamConsumer", StreamARN=arn, ConsumerName="c")[
        "ConsumerDescription"
    ]["ConsumerARN"]
    call("ListStreamConsumers", StreamARN=arn, MaxResults=1)
    call("AddTagsToStream", **of, Tags={"c": "d"})
    call("ListTagsForStream", **of)
    call("RemoveTagsFromStream", **of, TagKeys=["c"])
    call("TagResource", ResourceARN=consumer, Tags={"c": "d"})
    call("ListTagsForResource", ResourceARN=consumer)
    call("UntagResource", ResourceARN=consumer, TagKeys=["c"])
    policy = {
        "Version": "2012-10-17",
        "Statement": [
            {
                "Effect": "Allow",
                "Action": "kinesis:PutRecord",
                "Resource": arn,
                "Principal": {"AWS": arn.split(":")[4]},
            }
        ],
    }
    call("PutResourcePolicy", ResourceARN=arn, Policy=json.dumps(policy))
    call("GetResourcePolicy", ResourceARN=arn)
    call("DeleteResourcePolicy", ResourceARN=arn)
    change("IncreaseStreamRetentionPeriod", **of, RetentionPeriodHours=48)
    change("DecreaseStreamRetentionPeriod", **of, RetentionPeriodHours=24)
    change("EnableEnhancedMonitoring", **of, ShardLevelMetrics=["ALL"])
    change("DisableEnhancedMonitoring", **of, ShardLevelMetrics=["ALL"])
    key = {"EncryptionType": "KMS", "KeyId": "alias/aws/kinesis"}
    change("StartStreamEncryption", **of, **key)
    call("PutRecord", **of, **record)
    call("PutRecords", **of, Records=[record])
    call("DescribeStream", **of)
    summary()
    for place in range(2):
        position = call(
            "GetShardIterator",
            **of,
            ShardId=shard % place,
            ShardIteratorType="TRIM_HORIZON",
        )["ShardIterator"]
        call("GetRecords", ShardIterator=position)
    change("StopStreamEncryption", **of, **key)
    change("UpdateMaxRecordSize", StreamARN=arn, MaxRecordSizeInKiB=2048)
    change("SplitShard", **of, ShardToSplit=shard % 0, NewStartingHashKey=str(2**126))
    change("MergeShards", **of, ShardToMerge=shard % 2, AdjacentShardToMerge=shard % 3)
    # To the end of a shard that has children.
    position = call(
        "GetShardIterator", **of, ShardId=shard % 0, ShardIteratorType="LATEST"
    )["ShardIterator"]
    call("GetRecords", ShardIterator=position)
    call(
        "SubscribeToShard",
        ConsumerARN=consumer,
        ShardId=shard % 0,
        StartingPosition={"Type": "LATEST"},
    )
    call(
        "SubscribeToShard",
        ConsumerARN=consumer,
        ShardId=shard % 1,
        StartingPosition={"Type": "TRIM_HORIZON"},
    )
    change("UpdateShardCount", **of, TargetShardCount=4, ScalingType="UNIFORM_SCALING")
    call("ListShards", **of, MaxResults=1)
    call("DescribeStream", **of)
    call("ListStreams")
    call("DescribeLimits")
    call(
        "UpdateAccountSettings",
        MinimumThroughputBillingCommitment={"Status": "ENABLED"},
    )
    call("DescribeAccountSettings")
    on_demand = {"StreamModeDetails": {"StreamMode": "ON_DEMAND"}}
    change("UpdateStreamMode", StreamARN=arn, **on_demand)
    change("UpdateStreamWarmThroughput", StreamARN=arn, WarmThroughputMiBps=5)
    change(
        "UpdateStreamRecordDistributionStrategy",
        StreamARN=arn,
        RecordDistributionStrategy="AUTO",
    )
    queue_tour(arn)
    channel_tour(arn)
    summary()
    call("DeregisterStreamConsumer", ConsumerARN=consumer)
    call("DeleteStream", **of, EnforceConsumerDeletion=True)


def main():
    for name, operation in MODEL["operations"].items():
        check_requests(name, operation)
    tour()
    there = {
        name
        for name in MODEL["operations"]
        if (name, "is not there") not in differences
    }
    for name in there - toured:
        differs(name, "was not called")
    for name in there:
        output = MODEL["operations"][name].get("output")
        if output:
            check_seen(output["shape"], name)
    wrong = 0
    for difference, where in differences.items():
        if difference not in DIFFERENCES:
            wrong += 1
            print("%s %s (%s)" % (*difference, where or "everywhere"))
    for difference, reason in DIFFERENCES.items():
        if difference not in differences:
            wrong += 1
            print("no difference any more: %s %s, for %s" % (*difference, reason))
    print(
        "%d operations beside the model of %s: %d differ on purpose, %d else"
        % (len(there), botocore.__version__, len(DIFFERENCES), wrong)
    )
    return 1 if wrong else 0


def check_seen(shape_name, operation, known=()):
    """No member of an answer is missing in all that came."""
    shape = SHAPES[shape_name]
    if shape["type"] == "list":
        return check_seen(shape["member"]["shape"], operation, known)
    if shape["type"] != "structure" or shape_name in known:
        return None
    for name, member in shape["members"].items():
        if name in LEFT_OUT or SHAPES[member["shape"]].get("exception"):
            continue
        if name not in seen[shape_name]:
            differs(shape_name, "never has " + name, operation)
        else:
            check_seen(member["shape"], operation, known + (shape_name,))
    return None


sys.exit(main())
