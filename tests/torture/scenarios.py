"""The fault scenarios. Each takes a trial and dice, and ends its own fault.

Afterwards the cluster must become healthy and acknowledge writes again. The
checker decides whether anything was lost, repeated or stale meanwhile.
"""

import concurrent.futures
import contextlib
import json
import signal
import socket
import time

import disk_faults
from double_faults import DOUBLE_FAULTS
from history import STREAM, seen_in_json
from operations import add_cell, remove_cell, reshard
from tier_faults import tier_outage
from trial import Broken

HOUR_NS = 3600 * 10**9
MEMORY_BYTES = 512 << 20
# More than the groups keep in the log for a follower that is behind.
BULK_RECORDS, BULK_DATA = 2800, b"x" * 100_000


def some_leader(trial, dice):
    """The leader of the meta group or of one of the first data groups."""
    return trial.leader(dice.randrange(9))


def kill_one(trial, dice):
    """kill -9 of one node after another."""
    for _ in range(4):
        machine = dice.choice(trial.cluster.nodes)
        machine.kill()
        if dice.random() < 0.5:
            trial.expect_writes()
        machine.start()
        time.sleep(dice.uniform(0, 2))


def kill_all(trial, dice):
    """kill -9 of all nodes at once."""
    machines = trial.cluster.nodes
    for machine in machines:
        machine.signal(signal.SIGSTOP)
    for machine in machines:
        machine.kill()
    for machine in dice.sample(machines, len(machines)):
        machine.start()


def isolate_leader(trial, dice):
    """A leader is cut off from its peers, but not from the clients."""
    trial.cluster.isolate(some_leader(trial, dice))
    time.sleep(dice.uniform(2, 8))
    trial.expect_writes()
    trial.cluster.heal()


def one_way_partition(trial, dice):
    """A leader can send but not receive, and then the reverse."""
    leader = some_leader(trial, dice)
    others = [machine for machine in trial.cluster.nodes if machine is not leader]
    for is_deaf in (True, False):
        for other in others:
            receiver, sender = (leader, other) if is_deaf else (other, leader)
            receiver.block(sender, only_connections=True)
        time.sleep(4)
        trial.expect_writes()
        trial.cluster.heal()
        trial.wait_until_healthy()


def bridge(trial, dice):
    """Two nodes reach only the third. Then their link flaps every second."""
    one, other = dice.sample(trial.cluster.first_cell(), 2)
    trial.cluster.cut(one, other)
    time.sleep(4)
    trial.expect_writes()
    for _ in range(4):
        trial.cluster.heal()
        time.sleep(1)
        trial.cluster.cut(one, other)
        time.sleep(1)
    trial.cluster.heal()


def clock_faults(trial, dice):
    """One node's clock jumps an hour each way, and then runs 5% fast."""
    machine = dice.choice(trial.cluster.nodes)
    controls = machine.controls
    for jump in dice.sample([HOUR_NS, -HOUR_NS], 2):
        machine.causes.add("clock_skew")
        controls.jump_ns += jump
        time.sleep(4)
        trial.expect_writes()
        controls.jump_ns -= jump
    # It must still be able to reconnect.
    trial.cluster.isolate(machine)
    time.sleep(8)
    trial.cluster.heal()
    for _ in range(400):
        time.sleep(0.02)
        controls.drift_ns += 1_000_000


def all_clocks_jump(trial, dice):
    """Every node's clock is two days ahead for 30 seconds, and one node restarts."""
    stream = trial.create_stream(trial.unique("fresh"), 4)
    names = trial.put(stream, [f"fresh-{n}" for n in range(100)])
    machines = list(trial.cluster.nodes)
    for machine in machines:
        machine.causes.add("clock_skew")
        machine.controls.jump_ns += 48 * HOUR_NS
    time.sleep(10)
    restarted = dice.choice(trial.cluster.first_cell())
    restarted.kill()
    restarted.start()
    time.sleep(20)
    for machine in machines:
        machine.controls.jump_ns -= 48 * HOUR_NS
    # gRPC's timers stall after a clock has been set back.
    rolling_restart(trial, dice)
    for node in trial.cluster.first_cell():
        if (found := trial.ids_in(stream, node)) != names:
            raise Broken(f"after the jump, {node.name} differs in {found ^ names}")
    trial.delete_stream(stream)


def pause_leader(trial, dice):
    """A leader stands still for 30 seconds, with calls waiting at its ports."""
    machine = some_leader(trial, dice)
    resume_at = time.monotonic() + 30
    machine.pause()
    trial.expect_writes()
    time.sleep(max(0, resume_at - time.monotonic()))
    machine.signal(signal.SIGCONT)


def restart_storm(trial, dice):
    """Each node of the first cell is killed every 5 seconds."""
    for machine in trial.cluster.first_cell() * 4:
        machine.kill()
        machine.start()
        time.sleep(dice.uniform(1, 2.3))


def rolling_restart(trial, dice):
    """The nodes stop with SIGTERM and restart, one after another."""
    for machine in trial.cluster.first_cell():
        machine.stop()
        machine.start()
        trial.wait_until_healthy()


def rolling_upgrade(trial, dice):
    """The nodes go from a release to this build, with faults in between."""
    cluster = trial.cluster
    for machine in dice.sample(cluster.nodes, 3):
        machine.stop()
        machine.program = cluster.bin / "triremed"
        machine.start()
        trial.wait_until_healthy()
        reshard(trial, dice)
        dice.choice([kill_all, isolate_leader])(trial, dice)
        trial.wait_until_healthy()
    trial.do("cluster finalize-upgrade")


def replace_machine(trial, dice):
    """A new machine with an empty disk replaces a node. The old one then returns."""
    cluster = trial.cluster
    old = dice.choice(cluster.first_cell())
    old.kill()
    new = cluster.substitute(old)
    trial.do("cluster replace", new.number, "--address", new.peer_address)
    new.start()
    trial.update_plan()
    trial.wait_until_healthy()
    old.start()
    trial.wait_for(
        "the old machine to reject calls",
        lambda: "NodeRetired" in trial.client(old).attempt("stream list").stderr,
    )
    old.discard()
    trial.kill_worker(dice.randrange(2))


def partition_during_membership_change(trial, dice):
    """A cell hands its groups over, while a node is cut off."""
    with concurrent.futures.ThreadPoolExecutor() as threads:
        add_cell(trial, dice)
        trial.wait_until_healthy()
        machine = dice.choice(trial.cluster.nodes)
        removal = threads.submit(remove_cell, trial)
        time.sleep(dice.uniform(0, 1.5))
        trial.cluster.isolate(machine)
        time.sleep(dice.uniform(3, 8))
        trial.cluster.heal()
        removal.result()


def faults_during_reshard(trial, dice):
    """Shards split and merge, while a leader is cut off or killed."""
    with concurrent.futures.ThreadPoolExecutor() as threads:
        for is_killed in (True, False, True):
            machine = some_leader(trial, dice)
            resharding = threads.submit(reshard, trial, dice)
            time.sleep(dice.uniform(0.05, 0.4))
            if is_killed:
                machine.kill()
            else:
                trial.cluster.isolate(machine)
            time.sleep(2)
            trial.cluster.heal()
            machine.start()
            resharding.result()
            trial.wait_until_active(STREAM)


def scale_under_subscribers(trial, dice):
    """A stream goes from 4 shards to 64 and back, while 20 subscribers read it."""
    stream = trial.create_stream(trial.unique("scaled"), 4)
    names, steps = [], (8, 16, 32, 64, 32, 16, 8, 4)
    limits = ("--from", "trim-horizon", "--limit", 20 * len(steps))
    with contextlib.ExitStack() as stack:
        tails = [
            stack.enter_context(trial.client().background("tail", stream, *limits))
            for _ in range(20)
        ]
        for count in steps:
            trial.do("stream update-shard-count", stream, "--target", count)
            names += trial.put(stream, [f"{len(names) + n}" for n in range(20)])
            trial.wait_until_active(stream)
        for tail in tails:
            lines = tail.communicate(timeout=120)[0].splitlines()
            got = [seen_in_json(json.loads(line))[1] for line in lines]
            if sorted(got) != sorted(names):
                raise Broken(f"a subscriber lacks {set(names) - set(got)}")
    trial.delete_stream(stream)


def kill_consumers(trial, dice):
    """Workers are killed while they hold leases."""
    for _ in range(3):
        trial.kill_worker(dice.randrange(2))
        time.sleep(dice.uniform(1, 5))


def connection_storm(trial, dice):
    """10,000 connections arrive at once, and a subscriber stops reading."""
    machine = dice.choice(trial.cluster.first_cell())
    host, port = machine.address.split(":")
    with contextlib.ExitStack() as stack:
        tail = trial.client(machine).background(
            "tail", STREAM, "--from", "trim-horizon"
        )
        stack.enter_context(tail).stdout.readline()
        for _ in range(10_000):
            connection = stack.enter_context(socket.socket())
            connection.setblocking(False)
            connection.connect_ex((host, int(port)))
        time.sleep(8)
        trial.expect_writes()
        if (peak := machine.peak_memory_bytes()) > MEMORY_BYTES:
            raise Broken(f"{machine.name} has used {peak >> 20} MiB of memory")


def zone_away_for_a_day(trial, dice):
    """A node misses 280 MB and 25 hours, in which a stream's records expire."""
    machine = dice.choice(trial.cluster.first_cell())
    stream = trial.create_stream(trial.unique("daily"), 4)
    trial.put(stream, [f"old-{n}" for n in range(100)])
    machine.kill()
    trial.pause_producers()  # A shard may forget a producer after a day.
    trial.cluster.advance_all_clocks(25 * 3600)
    trial.update_plan(produces=True)
    trial.expect_writes()
    names = trial.put(stream, [f"new-{n}" for n in range(100)])
    bulk = trial.create_stream(trial.unique("bulk"), 8)
    lines = trial.directory / "bulk"
    lines.write_bytes(
        b"".join(b"%d %s\n" % (n, BULK_DATA) for n in range(BULK_RECORDS))
    )
    trial.do("put", bulk, "--lines", lines, "--key-field", 1, timeout="120s")
    lines.unlink()
    machine.start()
    trial.wait_until_healthy()
    trial.do("cluster verify", timeout="90s")
    trial.delete_stream(bulk)
    for node in trial.cluster.first_cell():
        if (found := trial.ids_in(stream, node)) != names:
            raise Broken(f"after a day, {node.name} differs in {found ^ names}")
    trial.delete_stream(stream)


SCENARIOS = {
    scenario.__name__: scenario
    for scenario in (
        kill_one,
        kill_all,
        disk_faults.power_loss,
        disk_faults.torn_write,
        disk_faults.corrupt_minority,
        disk_faults.corrupt_majority,
        disk_faults.failed_sync,
        isolate_leader,
        one_way_partition,
        bridge,
        clock_faults,
        all_clocks_jump,
        pause_leader,
        disk_faults.full_disks,
        disk_faults.slow_disk,
        disk_faults.hanging_disk,
        restart_storm,
        rolling_restart,
        replace_machine,
        partition_during_membership_change,
        faults_during_reshard,
        scale_under_subscribers,
        kill_consumers,
        disk_faults.crash_during_catch_up,
        connection_storm,
        disk_faults.missing_files,
        zone_away_for_a_day,
        tier_outage,
        *DOUBLE_FAULTS,
    )
}
# These change the cluster, the tier or all clocks, or need their records in the first
# cell. No other operation runs meanwhile.
EXCLUSIVE = {
    "all_clocks_jump",
    "corrupt_majority",
    "corrupt_two_stores",
    "faults_during_repair",
    "faults_during_salvage_and_restore",
    "partition_during_membership_change",
    "tier_outage",
    "zone_away_for_a_day",
}
