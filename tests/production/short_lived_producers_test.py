"""Short jobs neither lock a shard nor get a record stored twice."""

import unittest

from production import ProductionTest, covers, encoded, events

RECORDS = 500
JOBS = 560  # Together they have more numbers than a shard keeps in memory.


class ShortLivedProducersTest(ProductionTest):
    def setUp(self):
        super().setUp()
        self.stream = self._testMethodName[-30:]
        self.producer = self.user(roles=[f"produce:{self.stream}"])

    def put_as(self, name, count, epoch=1):
        records = [
            {"partition_key": str(number), "data": encoded(name), "number": number}
            for number in range(1, count + 1)
        ]
        return self.client.rpc(
            "Records/PutRecords",
            stream_name=self.stream,
            producer={"producer_id": name, "epoch": epoch, "oldest_number": 1},
            records=records,
        )["records"]

    def places_of(self, *arguments):
        results = self.put_as(*arguments)
        self.assertEqual({one["error_code"] for one in results}, {""})
        return [(one["shard_id"], one["sequence_number"]) for one in results]

    def scale_and_restart(self, shards):
        scale = "stream update-shard-count"
        self.root.text(scale, self.stream, "--shards", shards, "--wait")
        for node in self.cluster.nodes:
            node.kill()
        self.cluster.start()

    def test_killed_jobs_are_remembered_and_lock_nobody_out(self):
        self.root.text("stream create", self.stream, "--wait")
        self.client = self.producer.reusing_connections()
        named = self.places_of("named", 10)
        jobs = [self.places_of(f"job-{job}", RECORDS) for job in range(JOBS)]
        self.assertEqual(self.places_of("job-0", RECORDS), jobs[0])
        self.move_shard(self.stream, 0)
        late = self.places_of("late", 10)
        self.scale_and_restart(2)
        for job in range(1, JOBS, 50):
            self.assertEqual(self.places_of(f"job-{job}", RECORDS), jobs[job])
        self.assertEqual(self.places_of("late", 10), late)
        self.assertEqual(self.places_of("named", 20, 2)[:10], named)
        fenced = {one["error_code"] for one in self.put_as("named", 10)}
        self.assertEqual(fenced, {"ProducerFencedException"})
        self.root.text("cluster verify")

    @covers("Records/ReleaseProducer")
    def test_a_late_copy_of_a_released_producer_is_rejected(self):
        self.new_stream(self.stream)
        self.client = self.producer
        self.places_of("job", 100)
        for _ in range(2):
            self.producer.rpc(
                "Records/ReleaseProducer",
                stream_name=self.stream,
                producer_id="job",
                epoch=1,
            )
        self.scale_and_restart(48)
        errors = {one["error_code"] for one in self.put_as("job", 100)}
        self.assertEqual(errors, {"StaleProducerNumberException"})
        self.assertEqual(len(self.stored(self.stream)), 100)

    def test_the_command_line_releases_its_producer(self):
        def releases():
            pages = [self.root.through(node).metrics() for node in self.cluster.nodes]
            return {
                name: sum(page.get(name, 0) for page in pages)
                for name in set().union(*pages)
                if "ReleaseProducer" in name and ("_count" in name or "errors" in name)
            }

        self.new_stream(self.stream)
        before = releases()
        self.put(self.stream, events(RECORDS), self.producer)
        name = 'trireme_call_seconds_count{api="grpc",operation="ReleaseProducer"}'
        self.assertEqual(releases(), before | {name: before.get(name, 0) + 1})


if __name__ == "__main__":
    unittest.main()
