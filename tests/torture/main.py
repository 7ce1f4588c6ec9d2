"""Runs one seed of the torture test (docs/internals/testing.md#the-torture-test).

tests/cluster/torture starts it in namespaces of its own. The seed decides the
order of the scenarios and their choices, but not the timing.
"""

import argparse
import contextlib
import itertools
import json
import os
import pathlib
import random
import sys
import threading
import time
import traceback

from checker import Checker, describe
from double_faults import DOUBLE_FAULTS
from ending import finish_history, use_restored_cluster
from health import watch_health
from networks import system
from operations import OPERATIONS, create_backup
from scenarios import EXCLUSIVE, SCENARIOS, rolling_upgrade
from tier_faults import expect_tiered_records, start_tier, tier_outage
from trial import Broken, Trial

CRASH_FILES = ("core*", "sanitizer.*")
KEPT = ("*.log", "*.yaml", "history.jsonl", "processed", "*.cores", *CRASH_FILES)


def scenario_names(text):
    names = text.split(",")
    if unknown := set(names) - SCENARIOS.keys():
        raise argparse.ArgumentTypeError(f"no scenario {', '.join(sorted(unknown))}")
    return names


def parse_arguments():
    parser = argparse.ArgumentParser(
        prog="tests/cluster/torture",
        formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="scenarios:\n"
        + "\n".join(f"  {name}: {s.__doc__}" for name, s in SCENARIOS.items()),
    )
    add = parser.add_argument
    add("--seed", type=int, required=True)
    add("--minutes", type=float, default=5, help="of faults; 0: each scenario once")
    add("--only", type=scenario_names, metavar="NAME,...")
    add("--two-faults", action="store_true", help="run the scenarios with two faults")
    add("--large-records", action="store_true", help="1 in 100 has up to 1 MB")
    add("--tier", action="store_true", help="old records move to MinIO")
    add("--upgrade", type=pathlib.Path, help="begin on the release in this directory")
    add("--bin", type=pathlib.Path, required=True, help="the directory of triremed")
    add("--keep", type=pathlib.Path, required=True, help="where results are saved")
    arguments = parser.parse_args()
    arguments.keep = arguments.keep.resolve()
    arguments.only = arguments.only or [
        name
        for name, scenario in SCENARIOS.items()
        if (scenario in DOUBLE_FAULTS) == arguments.two_faults
        and (arguments.tier or scenario is not tier_outage)
    ]
    if tier_outage.__name__ in arguments.only and not arguments.tier:
        parser.error("tier_outage needs --tier")
    return arguments


def shuffled_forever(choices, dice):
    while True:
        yield from dice.sample(choices, len(choices))


@contextlib.contextmanager
def reporting(trial, what):
    try:
        yield
    except Broken as broken:
        trial.report(f"{what}: {broken}")
    except Exception:
        trial.report(f"{what}: {traceback.format_exc()}")


def operate(trial, dice, postponed):
    for operation in shuffled_forever(OPERATIONS, dice):
        time.sleep(dice.uniform(1, 3))
        while postponed and not trial.is_ending.is_set():
            time.sleep(0.5)
        if trial.is_ending.is_set() or trial.violations:
            return
        with trial.exclusive, reporting(trial, operation.__name__):
            trial.say(f"  meanwhile: {operation.__name__}")
            operation(trial, dice)


def watch(trial):
    with reporting(trial, "the health watch"):
        watch_health(trial)


def run_scenario(trial, scenario, dice):
    trial.say(scenario.__name__)
    began_at = time.monotonic()
    with reporting(trial, scenario.__name__):
        scenario(trial, dice)
        trial.wait_until_healthy()
        trial.expect_writes()
    for machine in trial.cluster.nodes:
        machine.causes.clear()
    trial.history.add(
        "scenario", name=scenario.__name__, began_at=began_at, ended_at=time.monotonic()
    )


def run_scenarios(trial, names, dice, postponed):
    """An exclusive scenario waits for the current operation, while others run."""

    def run_postponed(blocking):
        while postponed and not trial.violations and trial.exclusive.acquire(blocking):
            run_scenario(trial, SCENARIOS[postponed.pop()], dice)
            trial.exclusive.release()

    for name in names:
        if name not in EXCLUSIVE:
            run_scenario(trial, SCENARIOS[name], dice)
        is_repeated = name in postponed
        if name in EXCLUSIVE and not is_repeated:
            postponed.append(name)
        run_postponed(blocking=is_repeated)
        if trial.violations:
            return
    trial.is_ending.set()
    run_postponed(blocking=True)


def torture(trial, arguments):
    dice = random.Random(arguments.seed)
    if arguments.upgrade:
        for machine in trial.cluster.nodes:
            machine.program = arguments.upgrade / "triremed"
    if arguments.tier:
        start_tier(trial)
    trial.start()
    end = time.monotonic() + 60 * arguments.minutes
    if arguments.upgrade:
        run_scenario(trial, rolling_upgrade, dice)
    threading.Thread(target=watch, args=(trial,), daemon=True).start()
    postponed = []
    operator = threading.Thread(
        target=operate,
        args=(trial, random.Random(dice.random()), postponed),
        daemon=True,
    )
    operator.start()
    names = shuffled_forever(arguments.only, dice)
    if arguments.minutes:
        names = itertools.takewhile(lambda _: time.monotonic() < end, names)
    else:
        names = itertools.islice(names, len(arguments.only))
    run_scenarios(trial, names, dice, postponed)
    if trial.violations:
        return
    operator.join()
    if trial.backup is None:
        create_backup(trial)
    finish_history(trial)
    if arguments.tier:
        expect_tiered_records(trial)
    use_restored_cluster(trial, trial.backup)


def scenario_summaries(events):
    """Each scenario, with the longest time in which no put was acknowledged."""
    acks = [event["at"] for event in events if event["kind"] == "acked"]
    for event in events:
        if event["kind"] == "scenario":
            began, ended = event["began_at"], event["ended_at"]
            times = [began, *(at for at in acks if began < at < ended), ended]
            gap = max(after - before for before, after in itertools.pairwise(times))
            yield {"name": event["name"], "write_gap_seconds": round(gap, 1)}


def main():
    arguments = parse_arguments()
    if arguments.large_records:
        os.environ["TORTURE_LARGE_RECORDS"] = "1"
    trial = Trial(arguments.bin, arguments.seed)
    with reporting(trial, "the run"):
        torture(trial, arguments)
    if trial.workload:
        trial.stop_workload()
    for machine in trial.cluster.nodes:
        machine.kill()  # This checks its log.
    trial.counts["dictionaries"] = sum(
        path.read_bytes().count(b"storing a dictionary")
        for path in trial.directory.glob("*.log")
    )
    for pattern in CRASH_FILES:
        for path in trial.directory.glob(pattern):
            trial.report(f"a process has left the file {path.name}")
    events = trial.history.events()
    if any(event["kind"] == "stored" for event in events):
        checker = Checker(events)
        trial.counts["stalled calls"] = len(checker.stalls())
        for line in describe(checker.violations()):
            trial.report(line)
    # A later run of the seed must not replace the evidence.
    suffix = f"-failed-{int(time.time())}" if trial.violations else ""
    kept = arguments.keep / f"seed-{arguments.seed}{suffix}"
    kept.mkdir(parents=True, exist_ok=True)
    summary = {
        "seed": arguments.seed,
        "violations": trial.violations,
        "counts": trial.counts,
        "scenarios": list(scenario_summaries(events)),
    }
    (kept / "summary.json").write_text(json.dumps(summary, indent=2) + "\n")
    if trial.violations:
        for pattern in KEPT:
            for path in trial.directory.glob(pattern):
                system("cp", "-r", "--sparse=always", path, kept)
        trial.say(f"FAILED; the logs and the history are in {kept}")
        return 1
    counts = ", ".join(f"{count} {name}" for name, count in trial.counts.items())
    trial.say(f"passed: {len(summary['scenarios'])} scenarios, {counts}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
