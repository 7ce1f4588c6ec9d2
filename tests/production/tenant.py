"""One resource of every kind, and every way in which a request can name them."""

import json

from firehose_case import DESTINATION_ID, delivery_arn, s3, source
from processes import wait_for
from production import KEY_ALIAS, arn, encoded, shard_id

ACCOUNT = "us-east-1:000000000000"
AVRO = '{"type":"string"}'
KEY = {"id": {"S": "1"}}
RESOURCE_POLICY = json.dumps({"Version": "2012-10-17", "Statement": []})
TABLE_DEFINITION = {
    "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}],
    "BillingMode": "PAY_PER_REQUEST",
}

# Valid values for the fields of gRPC requests that name no resource.
GRPC_VALUES = {
    "data": encoded("intruder"),
    "partition_key": "k",
    "records": [{"data": encoded("intruder"), "partition_key": "k"}],
    "shard_id": shard_id(0),
    "shard_iterator_type": "TRIM_HORIZON",
    "starting_position": {"type": "TRIM_HORIZON"},
    "shard_count": 1,
    "shard_to_split": shard_id(1),
    "new_starting_hash_key": str(2**122 + 1000),
    "shard_to_merge": shard_id(2),
    "adjacent_shard_to_merge": shard_id(3),
    "target_shard_count": 65,
    "scaling_type": "UNIFORM_SCALING",
    "stream_mode_details": {"stream_mode": "PROVISIONED"},
    "record_distribution_strategy": "USER_PARTITION_KEY",
    "max_record_size_in_kib": 2048,
    "retention_period_hours": 48,
    "size_limit_bytes": 2**40,
    "before": "2020-01-01T00:00:00Z",
    "tags": {"intruder": "yes"},
    "tag_keys": ["owner"],
    "shard_level_metrics": ["IncomingBytes"],
    "encryption_type": "KMS",
    "key_id": KEY_ALIAS,
    "policy": RESOURCE_POLICY,
    "group_name": "group",
    "worker_id": "intruder",
    "producer_id": "intruder",
    "queue_name": "another",
    "channel_name": "another",
    "receipt_handles": ["handle"],
    "visibility_timeout_seconds": 1,
    "freshness_seconds": 400,
    "schema_definition": AVRO,
    "data_format": "AVRO",
    "description": "intruder",
    "disabled": True,
    "action": "kinesis:ListStreams",
    "resource": "*",
}


def pascal_case(value):
    """A gRPC request with the names of AWS's fields."""
    if isinstance(value, list):
        return [pascal_case(one) for one in value]
    if not isinstance(value, dict):
        return value
    return {
        name.title().replace("_", "").replace("Arn", "ARN").replace("Kib", "KiB"): (
            one if name == "tags" else pascal_case(one)
        )
        for name, one in value.items()
    }


# The same for the AWS endpoint, which ignores the fields that it does not expect.
AWS_VALUES = {
    "kinesis": {
        **pascal_case(GRPC_VALUES),
        "WarmThroughputMiBps": 1,
        "MinimumThroughputBillingCommitment": {"Status": "DISABLED"},
        "QueueAttributes": {"VisibilityTimeoutSeconds": 5},
        "Entries": [{"ReceiptHandle": "handle", "VisibilityTimeoutSeconds": 1}],
        "WaitTimeSeconds": 1,
        "ServiceExecutionRoleARN": "arn:aws:iam::000000000000:role/delivery",
        "S3DestinationConfiguration": {
            "DataFreshnessInSeconds": 400,
            "StorageConfiguration": {
                "BucketARN": "arn:aws:s3:::lake",
                "ExpectedBucketOwner": "000000000000",
                "CompressionType": "NONE",
            },
        },
    },
    "glue": {
        "SchemaDefinition": AVRO,
        "DataFormat": "AVRO",
        "Description": "intruder",
        "Versions": "1",
        "SchemaVersionNumber": {"LatestVersion": True},
        "MetadataKeyValue": {"MetadataKey": "intruder", "MetadataValue": "yes"},
        "TagsToAdd": {"intruder": "yes"},
        "TagsToRemove": ["owner"],
    },
    "dynamodb": {
        **TABLE_DEFINITION,
        "Key": KEY,
        "Item": {"id": {"S": "intruder"}},
        "KeyConditions": {
            "id": {"ComparisonOperator": "EQ", "AttributeValueList": [KEY["id"]]}
        },
        "Tags": [{"Key": "intruder", "Value": "yes"}],
        "TagKeys": ["owner"],
        "TimeToLiveSpecification": {"AttributeName": "until", "Enabled": True},
    },
    "cloudwatch": {},
    "firehose": {},
}
# Firehose rejects the fields that it does not expect, so each operation has its own.
FIREHOSE_VALUES = {
    "CreateDeliveryStream": {"S3DestinationConfiguration": s3("lake")},
    "UpdateDestination": {
        "CurrentDeliveryStreamVersionId": "1",
        "DestinationId": DESTINATION_ID,
        "S3DestinationUpdate": {"Prefix": "intruder/"},
    },
    "PutRecord": {"Record": {"Data": encoded("intruder")}},
    "PutRecordBatch": {"Records": [{"Data": encoded("intruder")}]},
    "TagDeliveryStream": {"Tags": [{"Key": "intruder", "Value": "yes"}]},
    "UntagDeliveryStream": {"TagKeys": ["owner"]},
}


class Tenant:
    """The names of all its resources contain `name`."""

    def __init__(self, test, name):
        self.root, self.name = test.root, name
        root = self.root
        test.new_stream(name)
        test.put(name, [name] * 100)
        stream = {"stream_name": name}
        root.api("Streams/AddTagsToStream", tags={"owner": name}, **stream)
        self.stream_id = test.settled(name)["stream_id"]
        for consumer in (f"{name}-2", name):
            made = root.api(
                "Streams/RegisterStreamConsumer", consumer_name=consumer, **stream
            )
        self.consumer_arn = made["consumer"]["consumer_arn"]
        self.worker = root.api(
            "ConsumerGroups/JoinConsumerGroup",
            group_name="group",
            worker_id=name,
            **stream,
        )["worker"]
        self.queue_arn = root.api("Queues/CreateQueue", queue_name=name, **stream)[
            "queue"
        ]["queue_arn"]
        self.channel_arn = root.api(
            "Channels/CreateChannel",
            channel_name=name,
            settings={"bucket": test.new_bucket(name)},
            **stream,
        )["channel"]["channel_arn"]
        self.delivery = {"DeliveryStreamName": f"{name}-direct"}
        root.aws(
            "firehose:CreateDeliveryStream",
            S3DestinationConfiguration=s3(name),
            Tags=[{"Key": "owner", "Value": name}],
            **self.delivery,
        )
        self.iterator = root.api(
            "Records/GetShardIterator",
            shard_id=shard_id(0),
            shard_iterator_type="TRIM_HORIZON",
            **stream,
        )["shard_iterator"]
        self.tokens = {
            method: root.api(f"Streams/{method}", max_results=1, **stream)["next_token"]
            for method in ("ListShards", "ListStreamConsumers")
        }
        root.aws(
            "dynamodb:CreateTable",
            TableName=name,
            Tags=[{"Key": "owner", "Value": name}],
            **TABLE_DEFINITION,
        )
        root.aws("dynamodb:PutItem", TableName=name, Item={**KEY, "of": {"S": name}})
        root.aws("glue:CreateRegistry", RegistryName=name)
        root.aws("glue:CreateDatabase", DatabaseInput={"Name": name})
        root.aws("glue:CreateTable", DatabaseName=name, TableInput={"Name": name})
        self.version_id = root.api(
            "Schemas/CreateSchema",
            registry_name=name,
            schema_name=name,
            data_format="AVRO",
            schema_definition=AVRO,
        )["version"]["schema_version_id"]
        root.api("Access/PutUser", user_name=name, policy=RESOURCE_POLICY)
        self.key_id = root.api("Access/CreateAccessKey", user_name=name)[
            "access_key_id"
        ]
        self.table_arn = f"arn:aws:dynamodb:{ACCOUNT}:table/{name}"
        self.registry_arn = f"arn:aws:glue:{ACCOUNT}:registry/{name}"
        self.schema_arn = f"arn:aws:glue:{ACCOUNT}:schema/{name}/{name}"
        self.database_arn = f"arn:aws:glue:{ACCOUNT}:database/{name}"
        wait_for(
            "the queue and the channel", lambda: "CREATING" not in str(self.state())
        )

    def arns(self):
        return [
            arn(self.name),
            arn(self.name) + "/*",
            f"arn:aws:kinesis:*:*:group/{self.name}/*",
            self.queue_arn,
            self.channel_arn,
            *(
                f"arn:aws:kinesis:*:*:{kind}/{self.name}"
                for kind in ("queue", "channel")
            ),
            delivery_arn(f"{self.name}-*"),
            self.table_arn,
            self.registry_arn,
            self.schema_arn,
            f"arn:aws:glue:{ACCOUNT}:catalog",
            self.database_arn,
            f"arn:aws:glue:{ACCOUNT}:table/{self.name}/*",
            f"arn:aws:iam::*:user/{self.name}",
            f"arn:aws:iam::*:access-key/{self.key_id}",
        ]

    def grpc_names(self, operation):
        """Each is one way to name a resource of this tenant."""
        name = self.name
        resources = (arn(name), self.consumer_arn, self.queue_arn, self.channel_arn)
        return [
            {"stream_name": name},
            {"stream_arn": arn(name)},
            {"stream_id": self.stream_id},
            {"consumer_arn": self.consumer_arn},
            {"stream_arn": arn(name), "consumer_name": name},
            *({"resource_arn": one} for one in resources),
            {"shard_iterator": self.iterator},
            {"next_token": self.tokens.get(operation, self.tokens["ListShards"])},
            {"worker": self.worker},
            *({"queue": one} for one in (name, self.queue_arn)),
            *({"channel": one} for one in (name, self.channel_arn)),
            {"registry_name": name},
            {"registry_name": name, "schema_name": name},
            {"schema_version_id": self.version_id},
            {"user_name": name},
            {"access_key_id": self.key_id},
        ]

    def aws_names(self, action):
        service, operation = action.split(":")
        name = self.name
        if service == "firehose":
            return self.firehose_names(operation)
        if service == "glue" and "Database" in operation:
            definition = {"DatabaseInput": {"Name": name, "Description": "intruder"}}
            return [{"Name": name}, definition, {"Name": name, **definition}]
        if service == "glue" and ("Table" in operation or "Partition" in operation):
            definition = {"Name": name, "Description": "intruder"}
            return [
                {"DatabaseName": name, **way}
                for way in (
                    {"TableInput": definition},
                    {"Name": name},
                    {"TableName": name},
                )
            ]
        if service == "glue":
            return [
                {"RegistryName": name},
                {"RegistryId": {"RegistryName": name}},
                {"RegistryId": {"RegistryArn": self.registry_arn}, "SchemaName": name},
                {"SchemaId": {"RegistryName": name, "SchemaName": name}},
                {"SchemaId": {"SchemaArn": self.schema_arn}},
                {"SchemaVersionId": self.version_id},
                *({"ResourceArn": one} for one in (self.registry_arn, self.schema_arn)),
                {"ResourceArn": self.database_arn},
            ]
        if service == "dynamodb":
            is_read = "Get" in operation
            batch = {"Keys": [KEY]} if is_read else [{"DeleteRequest": {"Key": KEY}}]
            part = {"Get" if is_read else "Delete": {"TableName": name, "Key": KEY}}
            return [
                *({"TableName": one} for one in (name, self.table_arn)),
                {"ResourceArn": self.table_arn},
                {"RequestItems": {name: batch}},
                {"TransactItems": [part]},
            ]
        stream = {"StreamARN": arn(name)}
        source = {**stream, "RecordConfiguration": {"RecordFormatType": "JSON"}}
        return [
            *pascal_case(self.grpc_names(operation)[:11]),
            {"QueueARN": self.queue_arn},
            {"ChannelARN": self.channel_arn},
            {"StreamFilter": [stream]},
            {"StreamConfigurationList": [source]},
        ]

    def firehose_names(self, operation):
        if operation == "ListDeliveryStreams":
            return []
        request = {**self.delivery, **FIREHOSE_VALUES.get(operation, {})}
        if operation != "CreateDeliveryStream":
            return [request]
        return [request, {**request, **source(self.name)}]

    def state(self):
        """What root sees of all its resources."""
        api, aws, name = self.root.api, self.root.aws, self.name
        stream = {"stream_name": name}
        resources = (arn(name), self.consumer_arn, self.queue_arn, self.channel_arn)
        schema = {"SchemaId": {"SchemaArn": self.schema_arn}}
        backing = [
            one
            for one in aws("kinesis:ListStreams")["StreamNames"]
            if one.startswith(f"firehose.{name}-direct.")
        ]
        return [
            aws("firehose:DescribeDeliveryStream", **self.delivery),
            aws("firehose:ListTagsForDeliveryStream", **self.delivery),
            [self.root.lines("get", one) for one in backing],
            api("Streams/DescribeStreamSummary", **stream),
            api("Streams/ListStreamConsumers", **stream),
            *(
                api("Streams/ListTagsForResource", resource_arn=one)
                for one in resources
            ),
            *(api("Streams/GetResourcePolicy", resource_arn=one) for one in resources),
            [
                one["group_name"]
                for one in api("ConsumerGroups/ListConsumerGroups", **stream)["groups"]
            ],
            api("Queues/ListQueues", **stream),
            aws("kinesis:ListChannels", StreamFilter=[{"StreamARN": arn(name)}]),
            len(self.root.lines("get", name)),
            aws("dynamodb:Scan", TableName=name),
            aws("dynamodb:DescribeTimeToLive", TableName=name),
            aws("dynamodb:ListTagsOfResource", ResourceArn=self.table_arn),
            aws("glue:GetRegistry", RegistryId={"RegistryName": name}),
            aws("glue:GetSchema", **schema),
            aws("glue:GetDatabase", Name=name),
            aws("glue:GetTables", DatabaseName=name),
            aws("glue:GetTags", ResourceArn=self.database_arn),
            aws("glue:GetTags", ResourceArn=self.schema_arn),
            aws("glue:QuerySchemaVersionMetadata", SchemaVersionId=self.version_id),
            [
                one
                for one in api("Access/ListUsers")["users"]
                if one["user_name"] == name
            ],
        ]
