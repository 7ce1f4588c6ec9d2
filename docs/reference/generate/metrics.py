"""docs/reference/metrics.md, from the /metrics page of a running node."""

import fnmatch
import http.client
import pathlib
import re
import subprocess
import sys
import tempfile

from markdown import NOTICE, prose, table

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "tests/production"))
from processes import free_port, wait_for  # noqa: E402

INTRODUCTION = """\
Each node serves these metrics in the Prometheus format at `/metrics` on its operations
port. Scrape every node. A node counts only the requests that it served and the groups
that it leads, so add counters up over the nodes.
[Monitoring](../operate/monitoring.md) explains the set-up and the alerts."""

# A metric without samples does not show its labels, so they are listed here.
# A metric belongs to the first pattern that it matches.
SECTIONS = {
    "Problems and lag": {
        "trireme_cluster_healthy": "",
        "trireme_problems": "kind node",
        "trireme_lag_*": "stream kind name",
    },
    "Streams, shards and consumers": {
        "trireme_stream_*": "stream",
        "trireme_shard_*": "stream shard",
        "trireme_consumer_group_*": "stream group",
        "trireme_consumer_*": "stream consumer",
        "trireme_streams": "",
        "trireme_open_shards": "",
    },
    "Queues": {"trireme_queue_records": "queue state", "trireme_queue_*": "queue"},
    "Channels": {
        "trireme_channel_records_total": "channel outcome",
        "trireme_channel_*": "channel",
        "trireme_background_memory_*": "",
    },
    "Requests": {
        "trireme_call_seconds": "api operation",
        "trireme_call_errors_total": "api operation error",
        "trireme_waiting_*": "kind",
        "trireme_memory_limit_bytes": "",
        "trireme_subscri*": "",
        "trireme_read*": "",
        "trireme_quota_*": "quota",
    },
    "Replication and storage": {
        "trireme_info": "version node zone",
        "trireme_node_healthy": "node zone",
        "trireme_replica_lag_entries": "node zone",
        "trireme_groups_*": "",
        "trireme_cell_*": "cell",
        "trireme_log_*": "",
        "trireme_disk_*": "",
        "trireme_tier_*": "",
        "trireme_clock_*": "",
        "trireme_expiry_*": "",
        "trireme_last_backup_*": "",
    },
    "Security": {
        "trireme_certificate_*": "certificate",
        "trireme_access_secrets": "state",
        "trireme_node_locked_secrets": "node",
        "trireme_issuer_*": "issuer",
        "trireme_data_keys_*": "",
    },
    "Metrics that clients send": {
        "trireme_client_metric_*": "namespace metric unit dimension_NAME",
        "trireme_client_metrics_*": "",
    },
    "The process": {"trireme_stage_*": "stage", "process_*": ""},
}

NOTES = {
    "Streams, shards and consumers": """\
These correspond to the CloudWatch metrics of Kinesis: `IncomingBytes`,
`IncomingRecords`, `OutgoingBytes`, `OutgoingRecords`,
`WriteProvisionedThroughputExceeded`, `ReadProvisionedThroughputExceeded` and
`IteratorAgeMilliseconds`. Shards have series only for the metrics that
`EnableEnhancedMonitoring` has enabled, so a stream with many shards adds none by
default.""",
    "Metrics that clients send": """\
The KCL and the KPL send these with CloudWatch's `PutMetricData`. Each user can have
10,000 series with 4 MiB of labels, and all users together four times that. A series is
dropped after an idle hour. Dimensions whose names give the same label are numbered, as
in `dimension_shard_id_2`.""",
}


def scrape(binaries: pathlib.Path) -> str:
    address, operations = f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"

    def get() -> str:
        connection = http.client.HTTPConnection(operations, timeout=30)
        try:
            connection.request("GET", "/metrics")
            response = connection.getresponse()
            return response.read().decode() if response.status == 200 else ""
        except ConnectionError:
            return ""
        finally:
            connection.close()

    with tempfile.TemporaryDirectory() as data:
        flags = [
            *("--dev", "--data-dir", data, "--log-level", "error"),
            *("--listen", address, "--operations-listen", operations),
            *("--kinesis-listen", f"127.0.0.1:{free_port()}"),
        ]
        with subprocess.Popen(
            [binaries / "triremed", *flags], stdout=subprocess.DEVNULL
        ) as node:
            try:
                return wait_for("the metrics page", get)
            finally:
                node.kill()


def section_and_labels(name: str, scraped: str) -> tuple[str, list[str]]:
    sample = re.search(rf"^{name}(?:_count)?(\{{.*\}})? ", scraped, re.M)
    for title, patterns in SECTIONS.items():
        for pattern, labels in patterns.items():
            if not fnmatch.fnmatch(name, pattern):
                continue
            if sample and re.findall(r'(\w+)="', sample[1] or "") != labels.split():
                raise ValueError(f"SECTIONS has other labels than {sample[0]}")
            return title, labels.split()
    raise ValueError(f"add {name} to SECTIONS in {__file__}")


def page(binaries: pathlib.Path) -> str:
    scraped = scrape(binaries)
    types = dict(re.findall(r"^# TYPE (\w+) (\w+)", scraped, re.M))
    rows: dict[str, list[tuple[str, ...]]] = {title: [] for title in SECTIONS}
    for name, text in sorted(re.findall(r"^# HELP (\w+) (.*)", scraped, re.M)):
        title, labels = section_and_labels(name, scraped)
        listed = ", ".join(f"`{label}`" for label in labels)
        rows[title].append((f"`{name}`", types[name], listed, prose(text)))
    blocks = ["# Metrics", NOTICE, INTRODUCTION]
    for title, section in rows.items():
        blocks += [f"## {title}", *([NOTES[title]] if title in NOTES else [])]
        blocks.append(table(("Metric", "Type", "Labels", "Description"), section))
    return "\n\n".join(blocks) + "\n"
