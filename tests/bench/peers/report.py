"""The tables that `compare` prints: all rows, and then the goals."""

import statistics
from collections.abc import Iterator
from typing import Any, NamedTuple

from meter import Figures

# As in the JSON file. Each broker has its "runs", by row and then by client, and
# in "best" the medians of each row's best client.
Report = dict[str, Any]

COLUMNS = {
    "rate": "Records/s",
    "brokers_us": "Brokers µs",
    "until_idle_us": "Until idle",
    "client_us": "Client µs",
    "p50_ms": "p50 ms",
    "p99_ms": "p99 ms",
    "read_mb_s": "Read MB/s",
    "written_mb_s": "Write MB/s",
    "other_cpu_percent": "Other CPU %",
}
FIGURE_NAMES = {"rate": "records/s", "brokers_us": "brokers' CPU"}
# Each of three nodes writes a record to its log and to its store.
WRITTEN_MB_PER_RANDOM_RECORD = 6 * 1024 / 1e6
DISK_SHARE_GOAL = 0.9


class Goal(NamedTuple):
    """Trireme's figure, divided by that of `beside`: a broker or another row."""

    row: str
    beside: str
    limit: float | None  # A minimum for rates, and otherwise a maximum.
    figure: str = "rate"


GOALS = (
    Goal("bulk-1k first read", "kafka", 1.5),
    Goal("bulk-100 first read", "kafka", 2),
    Goal("bulk-1k second read", "kafka", 1.5),
    Goal("bulk-100 second read", "kafka", 2),
    Goal("bulk-1k put", "kafka", 1.25),
    Goal("bulk-100 put", "kafka", 2),
    Goal("bulk-1k put", "kafka", 0.5, "brokers_us"),
    Goal("bulk-100 put", "kafka", 0.5, "brokers_us"),
    Goal("random put", "kafka", 1),
    Goal("random put", "the disk's limit", DISK_SHARE_GOAL),
    *(
        Goal(f"encrypted-{size} {row}", f"bulk-{size} {row}", 0.9)
        for row in ("put", "first read")
        for size in ("1k", "100")
    ),
    Goal("go-100 put", "kafka", 1.25),
    Goal("python-100 put", "kafka", 1),
    Goal("cli-100 put", "kafka", 1.25),
    Goal("cli-1k first read", "kafka", 1.25),
    Goal("cli-100 first read", "kafka", 1.25),
    Goal("cli-1k second, as JSON", "kafka", None),
    Goal("cli-100 second, as JSON", "kafka", None),
    *(
        Goal(row.format(size), "kafka", limit)
        for row, limit in (
            ("go-workers-{} group", 1.25),
            ("python-workers-{} group", 1),
            ("cli-{} group", 1),
            ("go-workers-{} relay", 2),
            ("python-workers-{} relay", 2),
        )
        for size in ("1k", "100")
    ),
    Goal("fanout", "kafka", 0.25, "brokers_us"),
    Goal("fanout-bursts", "kafka", None, "brokers_us"),
    Goal("aws-100-1000 put", "aws-100-64 put", 1.5, "brokers_us"),
    Goal("bench-push", "before", 1, "p50_ms"),
    Goal("bench-push", "before", 1, "p99_ms"),
    Goal("bench-single", "before", 1),
    Goal("bench-single-64", "before", 1),
    Goal("bench-64", "before", 1),
    Goal("aws-1k-1000 put", "before", 1),
    Goal("aws-1k-1000 put", "before", 1, "brokers_us"),
    Goal("command put", "kafka", None, "p50_ms"),
    Goal("command get 10", "kafka", None, "p50_ms"),
)


def best_of(row: str, clients: dict[str, list[Figures]]) -> dict[str, Any]:
    """The fastest client or codec, or at a steady rate the cheapest."""
    medians = [
        {name: statistics.median(run[name] for run in runs) for name in runs[0]}
        | {"client": client, "rates": [run["rate"] for run in runs]}
        for client, runs in clients.items()
    ]
    if row.startswith("fanout"):
        return min(medians, key=lambda figures: figures["brokers_us"])
    return max(medians, key=lambda figures: figures["rate"])


def number(value: float | None) -> str:
    if value is None:
        return ""
    return f"{value:,.0f}" if value >= 100 else f"{value:.{1 if value >= 10 else 2}f}"


def print_table(lines: list[list[str]], text_columns: int) -> None:
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    for line in [lines[0], ["-" * width for width in widths], *lines[1:]]:
        cells = (
            cell.ljust(width) if column < text_columns else cell.rjust(width)
            for column, (cell, width) in enumerate(zip(line, widths, strict=True))
        )
        print("|", " | ".join(cells), "|")
    print()


def row_lines(brokers: Report) -> Iterator[list[str]]:
    yield ["Row", "Broker", "Client", *COLUMNS.values(), "Range %", "Trireme's lead"]
    rows = dict.fromkeys(row for one in brokers.values() for row in one["best"])
    for row in rows:
        own = brokers.get("trireme", {}).get("best", {}).get(row)
        for name, broker in brokers.items():
            if figures := broker["best"].get(row):
                rates = figures["rates"]
                is_compared = own and name != "trireme" and "p50_ms" not in figures
                yield [
                    *(row, name, figures["client"]),
                    *(number(figures.get(column)) for column in COLUMNS),
                    f"{(max(rates) - min(rates)) * 100 / figures['rate']:.0f}",
                    number(own["rate"] / figures["rate"]) if is_compared else "",
                ]


def operands(goal: Goal, brokers: Report) -> tuple[float, float]:
    own = brokers["trireme"]["best"]
    if goal.beside == "the disk's limit":
        # Neither writes that are still to come nor needless ones count.
        needed = own[goal.row]["rate"] * WRITTEN_MB_PER_RANDOM_RECORD
        written = min(needed, own[goal.row]["written_mb_s"])
        return written, brokers["trireme"]["disk_mb_s"]
    other = own.get(goal.beside) or brokers[goal.beside]["best"][goal.row]
    return own[goal.row][goal.figure], other[goal.figure]


def goals(brokers: Report) -> Iterator[dict[str, Any]]:
    """Those for which both sides were measured."""
    for goal in GOALS:
        try:
            own, other = operands(goal, brokers)
        except KeyError:
            continue
        ratio, is_met = own / other, None
        if goal.limit is not None:
            is_rate = goal.figure == "rate"
            is_met = ratio >= goal.limit if is_rate else ratio <= goal.limit
        figures = {"own": own, "other": other, "ratio": ratio, "is_met": is_met}
        yield goal._asdict() | figures


def goal_lines(report: Report) -> Iterator[list[str]]:
    yield ["Row", "Figure", "Beside", "Trireme", "Other", "Ratio", "Goal", "Met"]
    for goal in report["goals"]:
        figure = FIGURE_NAMES.get(goal["figure"]) or COLUMNS[goal["figure"]]
        sign = ">=" if goal["figure"] == "rate" else "<="
        yield [
            goal["row"],
            "MB/s" if goal["beside"] == "the disk's limit" else figure,
            goal["beside"],
            *(number(goal[name]) for name in ("own", "other", "ratio")),
            "" if goal["limit"] is None else f"{sign} {goal['limit']}",
            {True: "yes", False: "no", None: ""}[goal["is_met"]],
        ]


def print_report(report: Report) -> None:
    print(", ".join(f"{name} {value}" for name, value in report["settings"].items()))
    for name, broker in report["brokers"].items():
        earlier = ", from an earlier run" if broker.get("is_earlier") else ""
        print(f"{name}: {broker['version']}; measured {broker['time']}{earlier}")
    print()
    print_table(list(row_lines(report["brokers"])), text_columns=3)
    if report["goals"]:
        print_table(list(goal_lines(report)), text_columns=3)
    for failure in report["failures"]:
        print("Failed:", failure)
