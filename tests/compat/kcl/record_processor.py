"""A record processor for the MultiLangDaemon, which logs its records to $RECORD_LOG."""

import json
import os

from amazon_kclpy import kcl
from amazon_kclpy.v3.processor import RecordProcessorBase


class LoggingProcessor(RecordProcessorBase):
    def initialize(self, initialize_input):
        self.shard = initialize_input.shard_id
        self.lease = [os.getpid(), initialize_input.sequence_number]

    def process_records(self, process_records_input):
        # Standard output belongs to the daemon's protocol.
        with open(os.environ["RECORD_LOG"], "ab", buffering=0) as log:
            for record in process_records_input.records:
                fields = {
                    "ShardId": self.shard,
                    "SequenceNumber": record.sequence_number,
                    "PartitionKey": record.partition_key,
                    "Data": record.data,
                    "Lease": self.lease,
                }
                log.write(json.dumps(fields).encode() + b"\n")
        process_records_input.checkpointer.checkpoint()

    def shard_ended(self, shard_ended_input):
        shard_ended_input.checkpointer.checkpoint()

    def lease_lost(self, lease_lost_input):
        """Every batch is already checkpointed."""

    def shutdown_requested(self, shutdown_requested_input):
        """Every batch is already checkpointed."""


if __name__ == "__main__":
    kcl.KCLProcess(LoggingProcessor()).run()
