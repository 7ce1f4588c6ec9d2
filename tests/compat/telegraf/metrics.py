"""One Telegraf writes metrics to a stream, another reads all of it.

    metrics.py TELEGRAF PAGE

PAGE has the configuration of both, and the command that makes their table.
"""

import collections
import os
import re
import subprocess
import sys

import boto3
from busy_stream import fail, reshard, until
from servers import die_with_parent

SHARDS = 4
HOSTS = 50
METRICS = 2000
FOLDER = os.environ["COMPAT_FOLDER"]
# Only how often: ten seconds otherwise.
AGENT = """
[agent]
  interval = "1s"
  flush_interval = "1s"
"""

kinesis = boto3.client("kinesis", endpoint_url=os.environ["AWS_ENDPOINT_URL"])


class Telegraf:
    def __init__(self, program, name, configuration):
        self.name = name
        self.log_path = os.path.join(FOLDER, name + ".log")
        files = []
        for part, text in (("agent", AGENT), (name, configuration)):
            files += ["--config", os.path.join(FOLDER, part + ".conf")]
            with open(files[-1], "w", encoding="utf-8") as file:
                file.write(text)
        self.command = [program, *files]
        self.start()

    def start(self):
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(
                self.command,
                cwd=FOLDER,
                stdout=log,
                stderr=subprocess.STDOUT,
                preexec_fn=die_with_parent,
            )

    def stop(self):
        if self.process.poll() is None:
            self.process.terminate()
        if self.process.wait(30) != 0:
            fail("%s ended with code %d" % (self.name, self.process.returncode))

    def check_log(self):
        """Nothing went wrong, be it repeated or not."""
        with open(self.log_path, encoding="utf-8") as log:
            errors = [line for line in log if " E! " in line]
        if errors:
            fail("%s: %s" % (self.name, "".join(errors[:5])))

    def print_log(self):
        with open(self.log_path, encoding="utf-8", errors="replace") as log:
            print(
                "--- the end of %s's log:\n%s---"
                % (self.name, "".join(log.readlines()[-30:])),
                flush=True,
            )


def of_page(page):
    """Its blocks: the writer's configuration, the reader's, the command."""
    with open(page, encoding="utf-8") as text:
        blocks = re.findall(r"```(toml|sh)\n(.*?)```", text.read(), re.DOTALL)
    writer, reader = (text for kind, text in blocks if kind == "toml")
    (command,) = (
        text for kind, text in blocks if kind == "sh" and text.startswith("aws ")
    )
    return (
        writer,
        reader,
        command.replace("http://localhost:4567", os.environ["AWS_ENDPOINT_URL"]),
    )


def put(first):
    """Metrics of other hosts, each host's by a key of its own."""
    for start in range(first, first + METRICS, 500):
        answer = kinesis.put_records(
            StreamName="metrics",
            Records=[
                {
                    "Data": "load,host=host-%d value=%di %d"
                    % (i % HOSTS, i, 1798000000000000000 + i),
                    "PartitionKey": "host-%d" % (i % HOSTS),
                }
                for i in range(start, start + 500)
            ],
        )
        if answer["FailedRecordCount"]:
            fail(str(answer))


def metric(line):
    """The order of fields is nobody's."""
    series, fields, time = line.rsplit(" ", 2)
    return series, tuple(sorted(fields.split(","))), int(time)


def in_stream():
    """What each shard has, by a client that is not Telegraf."""
    shards = []
    for shard in kinesis.list_shards(StreamName="metrics")["Shards"]:
        position = kinesis.get_shard_iterator(
            StreamName="metrics",
            ShardId=shard["ShardId"],
            ShardIteratorType="TRIM_HORIZON",
        )["ShardIterator"]
        shards.append([])
        while True:
            answer = kinesis.get_records(ShardIterator=position)
            if not answer["Records"]:
                break
            shards[-1] += [
                metric(record["Data"].decode()) for record in answer["Records"]
            ]
            position = answer["NextShardIterator"]
    return shards


def in_file():
    try:
        with open(os.path.join(FOLDER, "metrics.out"), encoding="utf-8") as out:
            return [metric(line) for line in out if line.endswith("\n")]
    except FileNotFoundError:
        return []


def of_memory(metrics):
    return [one for one in metrics if one[0].startswith("mem,")]


def main():
    telegraf, page = sys.argv[1:]
    writer_file, reader_file, make_table = of_page(page)
    kinesis.create_stream(StreamName="metrics", ShardCount=SHARDS)
    kinesis.get_waiter("stream_exists").wait(
        StreamName="metrics", WaiterConfig={"Delay": 1}
    )
    subprocess.run(make_table, shell=True, check=True, stdout=subprocess.DEVNULL)
    put(0)
    agents = []
    try:
        writer = Telegraf(telegraf, "writer", writer_file)
        agents.append(writer)
        reader = Telegraf(telegraf, "reader", reader_file)
        agents.append(reader)
        until(
            "metrics of all hosts",
            lambda: (
                len(in_file()) - len(of_memory(in_file())) >= METRICS
                and len(of_memory(in_file())) >= 5
            ),
        )
        reader.stop()
        put(METRICS)
        reader.start()
        until(
            "metrics from before the reader's second start",
            lambda: len(set(in_file())) >= 2 * METRICS,
        )
        reshard("metrics")
        put(2 * METRICS)
        writer.stop()
        shards = in_stream()
        written = [one for shard in shards for one in shard]
        until("the last metric", lambda: set(in_file()) >= set(written))
        reader.stop()
        read = in_file()
        if not all(shards) or len(of_memory(written)) < 5:
            fail(
                "the stream has %s records in its shards, %d of Telegraf"
                % ([len(shard) for shard in shards], len(of_memory(written)))
            )
        # It tells how far it is before it writes the last ones.
        again = collections.Counter(read) - collections.Counter(written)
        if set(read) != set(written) or again.total() > METRICS // 2:
            fail(
                "%d metrics were read, %d different ones, of %d"
                % (len(read), len(set(read)), len(written))
            )
        for agent in agents:
            agent.check_log()
        print(
            "  all %d metrics of %d shards, %d of them Telegraf's own; %d "
            "came twice"
            % (len(written), len(shards), len(of_memory(written)), again.total())
        )
        print("ok")
    except BaseException:
        for agent in agents:
            agent.print_log()
        raise
    finally:
        for agent in agents:
            agent.process.kill()
            agent.process.wait()


if __name__ == "__main__":
    main()
