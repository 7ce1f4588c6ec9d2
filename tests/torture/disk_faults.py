"""Scenarios in which disks lose, corrupt or delay data."""

import concurrent.futures
import os
import shutil
import struct
import time

from history import STREAM
from trial import PATIENCE_SECONDS, Broken

PAGE = 4096
FRAME_MAGIC = 0x54


def lose_power(machines):
    with concurrent.futures.ThreadPoolExecutor() as threads:
        list(threads.map(lambda machine: machine.lose_power(), machines))


def power_loss(trial, dice):
    """One, two and then all machines lose what they have not synced."""
    for count in (1, 2, 3):
        cluster = trial.cluster
        machines = cluster.nodes if count == 3 else dice.sample(cluster.nodes, count)
        lose_power(machines)
        for machine in machines:
            machine.start()
        trial.expect_writes()


def batches_of(machine):
    """The newest segment of the log, and the offsets at which batches begin."""
    segment = max((machine.data / "log").glob("segment-*.log"))
    own_id = int(segment.stem.split("-")[1])
    data = segment.read_bytes()
    offsets = []
    for offset in range(0, len(data), PAGE):
        magic, segment_id, place = struct.unpack_from("<4xB3xQ36xI", data, offset)
        if (magic, segment_id, place * 8) == (FRAME_MAGIC, own_id, offset):
            offsets.append(offset)
    return segment, offsets


def flip_bit(path, offset, dice):
    with path.open("r+b") as file:
        (byte,) = os.pread(file.fileno(), 1, offset)
        os.pwrite(file.fileno(), bytes([byte ^ 1 << dice.randrange(8)]), offset)
        os.fsync(file.fileno())


def torn_write(trial, dice):
    """The last batch of a node's log is only partly on its disk."""
    machine = dice.choice(trial.cluster.first_cell())
    machine.lose_power()
    segment, offsets = batches_of(machine)
    if offsets:
        with segment.open("r+b") as file:
            file.seek(offsets[-1] + dice.randrange(56))
            file.write(dice.choice([bytes(512), dice.randbytes(512)]))
    # The batch may have been synced, so the other two replicate it first.
    trial.expect_writes()
    machine.start()


def flip_in_log(machine, dice):
    segment, offsets = batches_of(machine)
    middle = offsets[len(offsets) // 4 : len(offsets) // 2 + 1]
    flip_bit(segment, dice.choice(middle or [0]) + dice.randrange(56), dice)


def repair(trial):
    """Compares and repairs the replicas until they agree."""

    def agree():
        trial.wait_until_healthy()
        trial.client().text("cluster verify", "--repair", timeout="60s")
        return trial.client().text("cluster verify", timeout="60s")

    trial.wait_for("the replicas to agree", agree)


def corrupt_minority(trial, dice):
    """A bit flips in one node's log, table files or manifest."""
    machine = dice.choice(trial.cluster.first_cell())
    machine.stop_for_damage()
    pattern = dice.choice(["log", "*.sst", "*.sst", "MANIFEST-*"])
    trial.say(f"  {pattern} of {machine.name}")
    files = sorted((machine.data / "store").glob(pattern), key=os.path.getsize)
    for path in files[-3:]:
        flip_bit(path, dice.randrange(path.stat().st_size), dice)
    if not files:
        flip_in_log(machine, dice)
    machine.start()
    repair(trial)


def corrupt_majority(trial, dice):
    """Two logs are corrupt. The cluster stops, and is salvaged from the third node."""
    salvage(trial, corrupt_two_logs(trial, dice))


def corrupt_two_logs(trial, dice):
    """Returns the third node. All nodes are down by then."""
    cluster = trial.cluster
    survivor, *corrupt = dice.sample(cluster.nodes, 3)
    # Everything that is acknowledged from here on has the survivor's vote.
    corrupt[0].kill()
    trial.expect_writes()
    for machine in corrupt:
        machine.kill()
        flip_in_log(machine, dice)
    for machine in corrupt:
        machine.start()
    time.sleep(5)
    for machine in cluster.nodes:
        if not trial.client(machine).attempt("get", STREAM, timeout="3s").returncode:
            raise Broken("a cluster with two corrupt logs serves reads")
    for machine in cluster.nodes:
        machine.kill()
    return survivor


def salvage(trial, survivor, in_salvage=None, in_restore=lambda: None):
    """Replaces the cluster with one that has the survivor's data."""
    cluster = trial.cluster
    place = trial.directory / trial.unique("salvage")
    with survivor.lock:
        survivor.flags = ("--salvage", place, "--confirm", "production")
        if in_salvage:
            survivor.start()
            in_salvage(survivor)
        survivor.start()
        code = survivor.process.wait(PATIENCE_SECONDS)
        survivor.note_exit()
    if code or "Lost" in survivor.output():
        raise Broken(f"the salvage is not whole: {survivor.output()}")
    cluster.restore(place)
    in_restore()
    trial.wait_until_healthy()
    for machine in cluster.nodes:
        machine.flags = ()
    trial.backup_place = trial.directory / trial.unique("backup")
    trial.backup = None


def failed_sync(trial, dice):
    """One sync of the log fails. The node must exit, and not try it again."""
    machine = dice.choice(trial.cluster.first_cell())
    with machine.lock:
        machine.controls.syncs_to_fail = 1
        trial.wait_for("the node to exit", lambda: machine.process.poll() is not None)
        machine.lose_power()
        machine.start()


def full_disks(trial, dice):
    """One disk fills up and then all do. A node restarts without free space."""
    first, *others = dice.sample(trial.cluster.first_cell(), 3)
    first.fill_disk()
    trial.expect_writes()
    first.kill()
    first.joins = True  # Such a node also saves its peers when it starts.
    first.start()
    trial.ask("Cluster/GetClusterStatus", first)
    trial.expect_writes()
    for machine in others:
        machine.fill_disk()
    time.sleep(8)
    trial.do("get", STREAM, "--limit", 10)
    for machine in (first, *others):
        machine.disk.free()


def slow_disk(trial, dice):
    """Each sync of one node takes half a second."""
    machine = dice.choice(trial.cluster.nodes)
    machine.controls.sync_delay_ns = 500_000_000
    time.sleep(8)
    trial.expect_writes()
    machine.controls.sync_delay_ns = 0


def hanging_disk(trial, dice):
    """No sync of one node ends for 20 seconds."""
    dice.choice(trial.cluster.first_cell()).hang_disk(20)


def crash_during_catch_up(trial, dice):
    """A node with an empty disk loses power, again and again, while it catches up."""
    machine = dice.choice(trial.cluster.first_cell())
    machine.kill()
    machine.wipe()
    for _ in range(4):
        machine.start()
        time.sleep(dice.uniform(0.3, 2.5))
        machine.lose_power()
    machine.start()


def missing_files(trial, dice):
    """A node restarts without some of its files, or with an old copy of its store."""
    machine = dice.choice(trial.cluster.first_cell())
    machine.stop_for_damage()
    what = dice.choice(["NODE", "log", "store", "store/CURRENT", "old store"])
    trial.say(f"  {what} of {machine.name}")
    if what == "old store":
        store, copy = machine.data / "store", machine.disk.path / "old"
        shutil.copytree(store, copy)
        machine.start()
        trial.wait_until_healthy()
        trial.expect_writes()
        machine.stop()
        shutil.rmtree(store)
        copy.rename(store)
    elif (path := machine.data / what).is_dir():
        shutil.rmtree(path)
    else:
        path.unlink()
    machine.disk.remount()
    machine.start()
    trial.wait_until_healthy()
    trial.do("cluster verify", timeout="60s")
