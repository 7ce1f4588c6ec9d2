"""Tests every rule of alerts.yml with `promtool test rules`."""

import collections
import json
import pathlib
import re
import subprocess
import tempfile
import unittest

TOP = pathlib.Path(__file__).resolve().parents[2]
RULES = TOP / "deploy/monitoring/alerts.yml"
EVALUATION_INTERVALS = {40: "2m", 100: "10m", 1620: "1h"}  # By a case's minutes.

# With the series `bad`, `alert` fires once and no other fires. With `good`, none does.
Case = collections.namedtuple("Case", "alert bad good minutes", defaults=[40])


def seen(series, values=1, by="abc"):
    """A series with labels, as the nodes `by` report it."""
    return {series.replace("{", f'{{instance="{one}",'): values for one in by}


def problem(kind, node="", by="abc"):
    return seen(f'problems{{kind="{kind}",node="{node}"}}', by=by)


def lasting(alert, bad):
    """The alert is silent once the problems have ended."""
    return Case(alert, bad, dict.fromkeys(bad, "1x38 stale"))


def limit(alert, series, bad, good, context=None, minutes=40):
    context = context or {}
    return Case(alert, {series: bad, **context}, {series: good, **context}, minutes)


def event(alert, series):
    """A counter rises, begins above 0, or returns with another value."""
    return [
        limit(alert, series, bad, good, minutes=100)
        for bad, good in (
            ("0x95 1x5", "0x5 1x95"),
            ("_x95 3x5", "_x95 0x5"),
            ("5x5 _x90 3x5", "5x5 _x90 5x5"),
        )
    ]


RISING, ONE_STEP = "0+1x40", "0x37 1x3"
MISSED = problem("records_missed")
BEHIND = problem("node_behind", 3)
UNKNOWN, NO_LEADER = problem("lag_unknown"), problem("no_leader")
DOWN = {'up{job="trireme",instance="c"}': 0, **problem("node_unreachable", 3, "ab")}
ISOLATED = (
    problem("node_unreachable", 3, "ab")
    | problem("node_unreachable", 1, "c")
    | problem("node_unreachable", 2, "c")
    | problem("no_leader", by="c")
    | problem("lag_unknown", by="c")
)
EXPIRED = 'channel_records_total{outcome="expired"}'
KCL = 'lag_seconds{kind="kcl_application",stream="s",name="n"}'
EXPIRY, BACKUP = "certificate_expiry_timestamp_seconds", "last_backup_timestamp_seconds"
WRITES = 'log_write_seconds_bucket{{le="{}"}}'.format
CASES = [
    Case("NodeDown", DOWN, {'up{job="other"}': 0}),
    lasting("NodeUnreachable", ISOLATED),
    lasting("NodeUnreachable", problem("connection_lost", 1)),
    Case("GroupWithoutLeader", NO_LEADER | UNKNOWN, problem("no_leader", by="c")),
    Case("ReplicaBehind", BEHIND, dict.fromkeys(BEHIND, "_x37 1x3")),
    lasting("ReplicaBehind", problem("replica_lag", 3)),
    lasting("ReplicaBehind", problem("replica_recovering", 3)),
    lasting("ReplicaBehind", problem("replica_recovering", 3) | BEHIND),
    lasting("DiskFull", problem("disk_full", 3) | BEHIND),
    lasting("DiskFailing", problem("disk_stalled", 3) | BEHIND),
    lasting("DiskFailing", problem("store_corrupt", 3)),
    lasting("ReclaimBlocked", problem("reclaim_blocked", 3)),
    lasting("ProducersRejected", problem("producers_rejected")),
    lasting("TierUnreadable", problem("tier_unreadable", 3)),
    lasting("TierFailing", problem("tier_failing", 3)),
    lasting("TierUploadLag", problem("tier_upload_lag", 3)),
    lasting("ClockSkew", problem("clock_skew", 3)),
    lasting("DataKeysUnprotected", problem("data_keys_unprotected")),
    lasting("MasterKeyMissing", problem("master_key_missing", 3)),
    lasting("AccessSecretsLocked", problem("secrets_locked", 3)),
    lasting("CertificateExpiresSoon", problem("certificate_expiring", 3)),
    lasting("CertificateExpiring", problem("certificate_expired", 3) | {EXPIRY: 1}),
    Case("ReadersSkippedRecords", MISSED, problem("records_missed", by="c")),
    lasting(
        "ReadersSkippedRecords", MISSED | {'stream_expired_skips_total{stream="s"}': 1}
    ),
    lasting("LagUnknown", UNKNOWN),
    limit("CertificateExpiring", EXPIRY, 86400, 90000),
    limit("DiskFillsUp", "disk_free_bytes", "1400-1x40", "1500-1x40"),
    limit(
        "StreamFull", "stream_size_bytes", 9, "8x38 9 8", {"stream_size_limit_bytes": 9}
    ),
    limit(
        "LogWritesSlow",
        WRITES(0.5),
        0,
        RISING,
        {WRITES(1): RISING, WRITES("+Inf"): RISING},
    ),
    limit("ReadersBehind", "stream_iterator_age_seconds", 601, 600),
    limit("ReadsBlockedByLag", "reads_blocked_by_lag_total", RISING, ONE_STEP),
    limit("SubscribersEvicted", "subscribers_evicted_total", RISING, ONE_STEP),
    limit("Throttled", "stream_write_throttled_records_total", RISING, ONE_STEP),
    limit("CallsFail", 'call_errors_total{error="INTERNAL"}', RISING, ONE_STEP),
    limit("QueueUnserved", "queue_unserved", 1, 0),
    limit("QueueBehind", "queue_oldest_record_age_seconds", 601, 600),
    limit("QueueDeadLetters", 'queue_records{state="dead"}', 1, 0),
    limit(
        "GroupBehind", "consumer_group_behind_seconds", 601, 600, problem("no_workers")
    ),
    lasting("WorkerStalled", problem("worker_stalled")),
    Case(
        "KclApplicationBehind",
        seen(KCL, 601) | problem("reader_behind"),
        seen(KCL, 600) | seen(KCL, 9000, by="c"),
    ),
    limit("ChannelBehind", "channel_behind_seconds", 61, 60),
    Case(
        "ChannelFailing",
        {"channel_failing": 1, "channel_behind_seconds": 61}
        | problem("channel_failing"),
        {"channel_failing": 0},
    ),
    limit("ChannelFailing", EXPIRED, 0, 1, problem("channel_failing"), minutes=100),
    limit("QuotaNearlyFull", "quota_used", 81, 80, {"quota_limit": 100}),
    limit("IssuerKeysFailing", "issuer_keys_failing", 1, 0),
    limit("BackupTooOld", BACKUP, 1, 3600, problem("backup_old"), minutes=1620),
    limit("NoBackup", "streams", 1, 0, {BACKUP: 0}, minutes=1620),
    limit("FunctionStuck", "function_stuck_seconds", 301, 300),
    limit("FunctionBehind", "function_iterator_age_seconds", 601, 600),
    *event("ReadersSkippedRecords", "stream_expired_skips_total"),
    *event("ReadGap", "read_gaps_total"),
    *event("ChannelRejectsRecords", 'channel_records_total{outcome="refused"}'),
    *event("ChannelLostRecords", EXPIRED),
    *event("FunctionDiscardsRecords", "function_discarded_records_total"),
]


def promtool_test(case, fires):
    inputs = seen("cluster_healthy{}") | (case.bad if fires else case.good)
    expected = {"labels": f'{{alertname="Trireme{case.alert}"}}', "value": 1}
    return {
        "name": f"{case.alert} with {inputs}",
        "interval": "1m",
        "input_series": [
            {
                "series": name if name.startswith("up{") else f"trireme_{name}",
                "values": data if isinstance(data, str) else f"{data}x{case.minutes}",
            }
            for name, data in inputs.items()
        ],
        "promql_expr_test": [
            {
                "expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
                "eval_time": f"{case.minutes}m",
                "exp_samples": [expected] if fires else [],
            }
        ],
    }


def found(pattern, *paths):
    return {one for p in paths for one in re.findall(pattern, (TOP / p).read_text())}


class AlertsTest(unittest.TestCase):
    def test_each_alert_fires_alone_and_only_when_it_should(self):
        for minutes in {case.minutes for case in CASES}:
            cases = [case for case in CASES if case.minutes == minutes]
            suite = {
                "rule_files": [str(RULES)],
                "evaluation_interval": EVALUATION_INTERVALS[minutes],
                "tests": [promtool_test(c, f) for c in cases for f in (True, False)],
            }
            with tempfile.NamedTemporaryFile("w") as file:
                json.dump(suite, file)
                file.flush()
                subprocess.run(["promtool", "test", "rules", file.name], check=True)

    def test_each_alert_has_a_case_and_is_documented(self):
        alerts = found(r"alert: Trireme(\w+)", RULES)
        self.assertEqual(alerts, {case.alert for case in CASES})
        self.assertEqual(
            alerts, found(r"\n\| `Trireme(\w+)`", "docs/operate/monitoring.md")
        )

    def test_each_kind_of_problem_has_a_case(self):
        kinds = found(
            r'(?:Add\(\s*\w+,|Problem\[\] =|ReaderProblem\{)\s*"(\w+)"',
            *TOP.glob("proto/cluster_problems.*"),
            "server/cluster/inspection/reader_lag.cc",
        )
        tested = re.findall(r'problems\{[^}]*kind="(\w+)"', str([c.bad for c in CASES]))
        self.assertEqual(kinds, {*tested, "authentication_disabled"})

    def test_each_metric_of_the_nodes_exists(self):
        metric = r"\btrireme_(?!function_)(\w+?)(?:_bucket)?\b"
        known = found(metric, "docs/reference/metrics.md")
        self.assertEqual(found(metric, RULES) - known, set())


if __name__ == "__main__":
    unittest.main()
