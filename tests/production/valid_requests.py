"""A valid request for every operation, and the paths to all its text fields."""

import dataclasses
import json
import re

import surface
import text_fields
from deployment import allow, policy_of
from firehose_case import (
    ROLE,
    conversion,
    processing,
    s3,
    source,
    transform,
)
from production import arn, encoded, shard_id
from tenant import (
    AWS_VALUES,
    FIREHOSE_VALUES,
    GRPC_VALUES,
    KEY,
    TABLE_DEFINITION,
    pascal_case,
)
from text_fields import example_paths

# Nodes send the name to each other in gRPC metadata, which must be ASCII.
CLUSTER_NAME = "producción"
ISSUER = "https://issuer.test"
# Nothing listens there, and no record is ever delivered to it.
ENDPOINT_URL = "https://127.0.0.1:1/in"
# Each request replaces it with a name of its own, so that creations can succeed.
NEW_NAME = "new-name"
# Each request replaces it with the current version of the delivery stream.
VERSION = "current-version"
NOT_ON_AWS = {
    "kinesis:ListScalingDecisions",
    "kinesis:RedeliverChannel",
    "kinesis:TrimStream",
    "kinesis:UpdateStreamRetention",
    "dynamodb:ConditionCheckItem",
}
# A request may have only one field of each group.
ALTERNATIVES = [
    re.compile("Destination(Configuration|Update)$"),
    re.compile("^(next_token|NextToken|stream_name|StreamName)$"),
    re.compile("^(SchemaId|SchemaVersionId)$"),
]
SCHEMAS = {
    "AVRO": '{"type":"record","name":"r","fields":[{"name":"a","type":"string"}]}',
    "JSON": '{"properties":{"a":{"pattern":"b","enum":["c"]}},"required":["a"]}',
    "PROTOBUF": 'syntax="proto2"; message M { optional string a=1 [default="b"]; }',
}
POLICY = policy_of(
    {
        **allow("PutRecord", on=arn("a")),
        "Sid": "a",
        "Condition": {"StringLike": {"aws:ResourceTag/a": "b"}},
    }
)
METRICS = {
    "Namespace": "space",
    "MetricData": [
        {
            "MetricName": "name",
            "Unit": "Count",
            "Value": 1,
            "Dimensions": [{"Name": "name", "Value": "value"}],
        }
    ],
}


@dataclasses.dataclass
class Example:
    """`values` are valid for the optional fields, which `request` does not have."""

    operation: str
    request: dict
    paths: list
    values: dict = dataclasses.field(default_factory=dict)

    def changed(self, path, change):
        request = self.request
        for group in ALTERNATIVES:
            if group.search(path[0]) and path[0] not in request:
                request = {k: v for k, v in request.items() if not group.search(k)}
        return text_fields.changed(request, path, change, self.values)


def example(operation, paths, usual, optional):
    """Its request has those of the `usual` values that the operation knows."""
    paths = list(paths)
    known = usual.keys() & {path[0] for path in paths}
    request = {name: usual[name] for name in sorted(known)}
    return Example(operation, request, paths, {**usual, **optional})


def grpc_values(tenant):
    name = tenant.name
    return {
        **GRPC_VALUES,
        **dict.fromkeys(("stream_name", "queue", "channel", "user_name"), name),
        **dict.fromkeys(("registry_name", "schema_name", "consumer_name"), name),
        **dict.fromkeys(("queue_name", "channel_name"), NEW_NAME),
        "resource_arn": arn(name),
        "shard_iterator": tenant.iterator,
        "worker": tenant.worker,
        "access_key_id": tenant.key_id,
        "leases": [{"shard_id": shard_id(0), "lease_counter": 1}],
        "checkpoints": [{"shard_id": shard_id(0), "checkpoint": {"kind": "SHARD_END"}}],
        "assignments": [{"shard_id": shard_id(0), "worker_id": name}],
        "placements": [{"stream_name": name, "shard_id": shard_id(999), "group_id": 1}],
        "trust_rules": [{"issuer": ISSUER, "audience": "a", "subject": "s"}],
        "run_name": "run",
        # Resharding would block the other changes. These fail after validation.
        **dict.fromkeys(("shard_to_split", "shard_to_merge"), shard_id(999)),
        "target_shard_count": 999,
        # No node has this ID, so no node ever connects to the address.
        "node_id": 99,
        "peer_address": "127.0.0.1:1",
    }


def grpc_examples(tenant):
    new_role = {"user_name": NEW_NAME, "policy": POLICY}
    special = {
        "CreateStream": {"stream_name": NEW_NAME},
        "CreateEncryptedStream": {"stream_name": NEW_NAME},
        "CreateSchema": {"schema_name": NEW_NAME},
        "CreateChannel": {"settings": {"bucket": tenant.name}},
        "RegisterStreamConsumer": {"consumer_name": NEW_NAME},
        "PutUser": new_role,
        "PutRole": new_role,
        "GetReaderLag": {"name": "group", "kind": "CONSUMER_GROUP"},
        "RestoreStream": {"stream_name": NEW_NAME, "backup_stream_name": "old"},
        "UpdateAccountSettings": {
            "minimum_throughput_billing_commitment": {"status": "DISABLED"}
        },
        "Exchange": {"from": 2, "report": {"node": 2}},
        "Introduce": {"cluster": CLUSTER_NAME, "node": 9, "address": "127.0.0.1:1"},
    }
    optional = {
        "stream_arn": arn(tenant.name),
        "stream_id": tenant.stream_id,
        "consumer_arn": tenant.consumer_arn,
        "next_token": tenant.tokens["ListShards"],
        "definition": "a string",
        "json_field": "a.b[0]",
        "key_template": "a/!{yyyy}/b",
        "batches": [{"shard_id": shard_id(0), "partition_key_bytes": [1]}],
    }
    usual = grpc_values(tenant)
    for path, message in text_fields.request_types().items():
        fields = text_fields.proto_fields(message)
        request = {name: usual[name] for name in fields if name in usual}
        request |= special.get(path.split("/")[-1], {})
        # The others have no text, and some of them change the cluster.
        if paths := list(text_fields.proto_paths(message)):
            yield Example(path, request, paths, optional)


def operations_of(service):
    actions = sorted(surface.declared_actions() - NOT_ON_AWS)
    return [one.split(":")[1] for one in actions if one.startswith(f"{service}:")]


def shaped_examples(service, usual, optional, special):
    """`special` maps a pattern for operations to more fields. None removes a field."""
    shapes = text_fields.Shapes(service)
    missed = shapes.string_names()
    for operation in operations_of(service):
        paths = shapes.paths(operation)
        names = {path[0] for path in paths}
        request = {name: value for name, value in usual.items() if name in names}
        for pattern, fields in special.items():
            if re.search(pattern, operation):
                request |= fields
        request = {name: one for name, one in request.items() if one is not None}
        paths += [one for one in example_paths(request) if one not in paths]
        missed -= {step for path in paths for step in path}
        yield Example(f"{service}:{operation}", request, paths, optional)
    assert not missed, f"text_fields.Shapes found no operation with {missed}"


def kinesis_examples(tenant):
    values = {**AWS_VALUES["kinesis"], **pascal_case(grpc_values(tenant))}
    stream = {"StreamARN": arn(tenant.name)}
    source = {**stream, "RecordConfiguration": {"RecordFormatType": "JSON"}}
    usual = {
        **json.loads(json.dumps(values).replace(":::lake", f":::{tenant.name}")),
        **stream,
        "QueueARN": tenant.queue_arn,
        "ChannelARN": tenant.channel_arn,
        "ConsumerARN": tenant.consumer_arn,
        "StreamConfigurationList": [source],
    }
    not_text = "Data TargetShardCount RetentionPeriodHours MaxRecordSizeInKiB"
    special = {
        "PutRecord|Retention|Count|Size": {one: usual[one] for one in not_text.split()},
        "Warm": {"WarmThroughputMiBps": 1},
        "(Acknowledge|Update|Restore).*QueueRecords": {"Entries": usual["Entries"]},
        # A receive from an existing queue would wait for records.
        "^Receive": {"QueueARN": tenant.queue_arn[:-3] + "000"},
        "CreateStream": {"StreamName": NEW_NAME, "ShardCount": 1},
        "RegisterStreamConsumer": {"ConsumerName": NEW_NAME},
    }
    optional = {
        "StreamId": tenant.stream_id,
        "NextToken": tenant.tokens["ListShards"],
        "ShardFilter": {"Type": "AFTER_SHARD_ID", "ShardId": shard_id(0)},
        "StreamFilter": [stream],
        "CloudWatchLogs": {"Enabled": True},
        "DeadLetterQueueS3Configuration": {
            "BucketARN": f"arn:aws:s3:::{tenant.name}",
            "ExpectedBucketOwner": "000000000000",
        },
    }
    return shaped_examples("kinesis", usual, optional, special)


def glue_examples(tenant):
    name = tenant.name
    usual = {
        **AWS_VALUES["glue"],
        **dict.fromkeys(("Name", "DatabaseName", "TableName"), name),
        **dict.fromkeys(("RegistryName", "SchemaName"), NEW_NAME),
        **dict.fromkeys(("DatabaseInput", "TableInput"), {"Name": name}),
        "RegistryId": {"RegistryName": name},
        "SchemaId": {"RegistryName": name, "SchemaName": name},
    }
    special = {
        "CreateDatabase": {"DatabaseInput": {"Name": NEW_NAME}},
        "CreateTable": {"Name": None, "TableInput": {"Name": NEW_NAME}},
        "Metadata|^GetSchemaVersion": {"SchemaVersionNumber": {"LatestVersion": True}},
        "Tag|Untag": {"ResourceArn": tenant.schema_arn},
    }
    optional = {
        **dict.fromkeys(("Columns", "PartitionKeys"), [{"Name": "a", "Type": "int"}]),
        "SortColumns": [{"Column": "a", "SortOrder": 1}],
        "SchemaVersionId": tenant.version_id,
    }
    yield from shaped_examples("glue", usual, optional, special)
    for kind, definition in SCHEMAS.items():
        request = {"DataFormat": kind, "SchemaDefinition": definition}
        paths = [("SchemaDefinition",)] * 4
        yield Example("glue:CheckSchemaVersionValidity", request, paths)


def firehose_examples(tenant):
    bucket = s3(tenant.name)
    address = {"EndpointConfiguration": {"Url": ENDPOINT_URL}}
    encryption = {"KeyType": "AWS_OWNED_CMK"}
    special = {
        **{f"^{name}$": fields for name, fields in FIREHOSE_VALUES.items()},
        # A creation takes a second, so it fails after validation: the name exists.
        # Updates have the same fields, and store them.
        "Create": {"S3DestinationConfiguration": bucket},
        "Update": {"CurrentDeliveryStreamVersionId": VERSION},
    }
    optional = {
        **source(tenant.name),
        **processing(transform("function")),
        **conversion(tenant.name, tenant.name),
        "ExtendedS3DestinationConfiguration": bucket,
        "S3BackupConfiguration": bucket,
        "HttpEndpointDestinationConfiguration": {**address, "S3Configuration": bucket},
        "HttpEndpointDestinationUpdate": {**address, "S3Update": bucket},
        "ExtendedS3DestinationUpdate": bucket,
        "S3BackupUpdate": bucket,
        "CommonAttributes": [{"AttributeName": "a", "AttributeValue": "b"}],
        "DeliveryStreamEncryptionConfigurationInput": encryption,
        "CloudWatchLoggingOptions": {"Enabled": True},
        "SecretsManagerConfiguration": {"Enabled": False},
        "Tags": [{"Key": "a", "Value": "b"}],
        "Prefix": "a/!{timestamp:yyyy'b'}/",
        "ErrorOutputPrefix": "a/!{firehose:error-output-type}/",
        "RoleARN": ROLE,
    }
    return shaped_examples("firehose", tenant.delivery, optional, special)


def dynamodb_requests(tenant):
    """It maps a pattern for operations to requests, which lack the table's name."""
    name, text = tenant.name, {"S": "a"}
    names = {"ExpressionAttributeNames": {"#a": "a"}}
    terms = {**names, "ExpressionAttributeValues": {":a": text}}
    condition = {"ConditionExpression": "#a <> :a", **terms}
    comparison = {"ComparisonOperator": "EQ", "AttributeValueList": [text]}
    kinds = {"n": {"N": "1"}, "b": {"B": encoded("a")}, "s": {"SS": ["a"]}}
    item = {**KEY, **kinds, "m": {"M": {"a": {"L": [text]}}}}
    index = {
        "IndexName": "index",
        "KeySchema": TABLE_DEFINITION["KeySchema"],
        "Projection": {"ProjectionType": "INCLUDE", "NonKeyAttributes": ["a"]},
    }
    tags = {"Tags": [{"Key": "a", "Value": "b"}]}
    table = {**TABLE_DEFINITION, **tags, "GlobalSecondaryIndexes": [index]}
    page = {"ExclusiveStartKey": KEY, "Select": "ALL_ATTRIBUTES"}
    put = {"Put": {"TableName": name, "Item": KEY, **condition}}
    returns = {"ReturnValues": "ALL_OLD", "ReturnConsumedCapacity": "TOTAL"}
    return {
        "^CreateTable": [{**table, "TableName": NEW_NAME, "TableClass": "STANDARD"}],
        "^UpdateTable": [{"GlobalSecondaryIndexUpdates": [{"Create": index}]}],
        "^PutItem": [{"Item": item, **condition, **returns}],
        "^GetItem": [
            {"Key": KEY, "ProjectionExpression": "#a", **names},
            {"Key": KEY, "AttributesToGet": ["a"]},
        ],
        "^UpdateItem": [
            {"Key": KEY, "UpdateExpression": "SET #a = :a", **terms},
            {"Key": KEY, "AttributeUpdates": {"a": {"Action": "PUT", "Value": text}}},
        ],
        "^DeleteItem": [{"Key": KEY, "Expected": {"a": comparison}}],
        "Query": [
            {
                "KeyConditionExpression": "id = :a",
                "FilterExpression": "#a = :a",
                **terms,
            },
            {"KeyConditions": {"id": comparison}, "QueryFilter": {"a": comparison}},
        ],
        "Scan": [{"ScanFilter": {"a": comparison}, **page}],
        "BatchGet": [{"RequestItems": {name: {"Keys": [KEY]}}}],
        "BatchWrite": [{"RequestItems": {name: [{"PutRequest": {"Item": KEY}}]}}],
        "TransactGet": [{"TransactItems": [{"Get": {"TableName": name, "Key": KEY}}]}],
        "TransactWrite": [{"TransactItems": [put], "ClientRequestToken": NEW_NAME}],
        "ListTables": [{"ExclusiveStartTableName": name}],
        "Resource": [{"ResourceArn": tenant.table_arn, "TagKeys": ["a"], **tags}],
        "UpdateTimeToLive": [
            {"TimeToLiveSpecification": {"AttributeName": "a", "Enabled": True}}
        ],
    }


def dynamodb_examples(tenant):
    """DynamoDB has no shapes. Other names in its sources are tried as text fields."""
    sources = (text_fields.ROOT / "server/aws/dynamodb").glob("*.cc")
    code = "".join(map(text_fields.without_comments, sources))
    names = set(re.findall(r'[(,]\s*"([A-Z][a-z]+[A-Z]\w+)"[,)]', code))
    requests = dynamodb_requests(tenant)
    names -= set(re.findall(r'"(\w+)":', json.dumps(requests)))
    for operation in operations_of("dynamodb"):
        found = (one for key, one in requests.items() if re.search(key, operation))
        for fields in next(found, [{}]):
            request = {"TableName": tenant.name, **fields}
            paths = list(example_paths(request, with_keys=True))
            if operation in ("Query", "UpdateTable") and "KeyConditions" not in fields:
                paths += [(name,) for name in sorted(names)]
            yield Example(f"dynamodb:{operation}", request, paths)


def aws_examples(tenant):
    yield from kinesis_examples(tenant)
    yield from glue_examples(tenant)
    yield from firehose_examples(tenant)
    yield from dynamodb_examples(tenant)
    yield Example("cloudwatch:PutMetricData", METRICS, list(example_paths(METRICS)))


def whole(operation, request):
    """An example with all its texts, and the names of its nested fields."""
    paths = example_paths(request, with_keys=True)
    return Example(
        operation, request, [one for one in paths if one != (text_fields.KEY,)]
    )


def form_examples():
    claims = {"iss": ISSUER, "aud": ["a"], "sub": "s", "exp": 2**32}
    login = {
        "Action": "AssumeRoleWithWebIdentity",
        "RoleArn": "arn:aws:iam::000000000000:role/role",
        "RoleSessionName": "session",
        "DurationSeconds": "900",
        "WebIdentityToken": [{"alg": "RS256", "kid": "RS256-1"}, claims],
    }
    return [
        # Logins are throttled, so each field is sent at another point of the run.
        *(Example("sts", login, [path]) for path in whole("sts", login).paths),
        whole("sts", {"Action": "GetCallerIdentity", "Version": "2011-06-15"}),
        whole("monitoring", {"Action": "PutMetricData", **METRICS}),
    ]


def plain_examples(stream):
    put = {"path": ["streams", stream, "records"], "body": {"a": "b"}}
    return [
        whole("POST", {**put, "query": {"partition_key": "key"}}),
        whole("POST", {**put, "query": {"partition_key_field": "a"}}),
        whole("GET", {"path": ["loads"], "query": {"stream": stream}}),
        whole("GET", {"path": ["history"], "query": {"stream": stream}}),
    ]
