"""Scenarios with two faults. The cluster may stop, but it must lose nothing."""

import base64
import concurrent.futures
import signal
import time

from checker import STALL_SECONDS
from disk_faults import corrupt_two_logs, flip_bit, lose_power, repair, salvage
from trial import Broken

OUTAGE_SECONDS = STALL_SECONDS + 10
# This keeps a recovery running for long enough to interrupt it.
SLOW_SYNC_NS = 100_000_000


def two_nodes_fail(trial, dice):
    """Two nodes each lose power, pause, are cut off, or have a full or hung disk."""
    cluster = trial.cluster

    def suffer(machine, fault):
        trial.say(f"  {fault} of {machine.name}")
        if fault == "hung disk":
            return machine.hang_disk(OUTAGE_SECONDS)
        begin, end = {
            "power loss": (machine.lose_power, machine.start),
            "pause": (machine.pause, lambda: machine.signal(signal.SIGCONT)),
            "partition": (lambda: cluster.isolate(machine), cluster.heal),
            "full disk": (machine.fill_disk, machine.disk.free),
        }[fault]
        begin()
        time.sleep(OUTAGE_SECONDS)
        return end()

    faults = ["power loss", "pause", "partition", "full disk", "hung disk"]
    machines = dice.sample(cluster.first_cell(), 2)
    with concurrent.futures.ThreadPoolExecutor() as threads:
        list(threads.map(suffer, machines, dice.choices(faults, k=2)))


def corrupt_records(trial, dice, machines, during_repair=lambda: None):
    """Flips a bit of another record on each machine, and awaits the repairs."""
    # Random data without encryption can be found in the table files.
    stream = trial.create_stream(trial.unique("plain"), 1, is_encrypted=False)
    records = [dice.randbytes(100_000) for _ in machines]
    for data in records:
        put = {"partition_key": "k", "data": base64.b64encode(data).decode()}
        trial.ask("Records/PutRecord", stream_name=stream, **put)
    stored = trial.read(stream)

    def expect_records():
        for node in trial.cluster.first_cell():
            if trial.read(stream, node) != stored:
                raise Broken(f"{node.name} returns other records of {stream}")

    expect_records()
    for machine, data in zip(machines, records, strict=True):
        machine.stop_for_damage()
        for path in (machine.data / "store").rglob("*.sst"):
            if (offset := path.read_bytes().find(data[50_000:50_016])) >= 0:
                flip_bit(path, offset, dice)
                break
        else:
            raise Broken(f"no table file of {machine.name} has the record")
    for machine in machines:
        machine.start()
    with concurrent.futures.ThreadPoolExecutor() as threads:
        reads = [threads.submit(trial.read, stream, machine) for machine in machines]
        trial.wait_for("repairs", lambda: all(m.exits for m in machines), pause=0.05)
        during_repair()
        if any(read.result() != stored for read in reads):
            raise Broken(f"a corrupt node returns other records of {stream}")
    repair(trial)
    for machine in machines:
        if not (machine.data / "store.damaged").exists():
            raise Broken(f"{machine.name} has not kept its old store")
        machine.may_exit = False
    expect_records()
    trial.delete_stream(stream)


def corrupt_two_stores(trial, dice):
    """A bit flips on each of two nodes, in different records."""
    corrupt_records(trial, dice, dice.sample(trial.cluster.first_cell(), 2))


def faults_during_repair(trial, dice):
    """A node that replaces its corrupt store loses power, and so does a peer."""
    machine, peer = dice.sample(trial.cluster.first_cell(), 2)

    def interrupt():
        machine.controls.sync_delay_ns = SLOW_SYNC_NS
        trial.wait_for_log(machine, "recovering from the other nodes")
        for victims in ([peer], [machine, peer]):
            time.sleep(dice.uniform(0, 2))
            lose_power(victims)
            for victim in victims:
                victim.start()
        machine.controls.sync_delay_ns = 0

    corrupt_records(trial, dice, [machine], interrupt)


def faults_during_salvage_and_restore(trial, dice):
    """As corrupt_majority, with a power loss in the salvage and in the restore."""

    def interrupt(machine, progress):
        machine.controls.sync_delay_ns = SLOW_SYNC_NS
        trial.wait_for_log(machine, progress)
        machine.lose_power()
        machine.controls.sync_delay_ns = 0
        trial.say(f"  interrupted after: {machine.output().splitlines()[-1]}")

    def in_salvage(survivor):
        interrupt(survivor, f"Copying group {dice.randint(1, 4)}")

    def in_restore():
        machine = dice.choice(trial.cluster.nodes)
        interrupt(machine, f"restored {dice.randint(1, 4)} of")
        machine.start()

    salvage(trial, corrupt_two_logs(trial, dice), in_salvage, in_restore)


DOUBLE_FAULTS = (
    two_nodes_fail,
    corrupt_two_stores,
    faults_during_repair,
    faults_during_salvage_and_restore,
)
