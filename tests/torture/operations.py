"""What an operator does while the faults happen. Each takes a trial and dice."""

import base64
import hashlib
import json
import signal
import time

from deployment import new_master_key
from history import STREAM
from production import SHARDS, encoded
from trial import Backup, Broken

CELL_GROUPS = 2
FORMED_GROUPS = 8


def reshard(trial, dice):
    shards = list(trial.open_shards(STREAM))
    at = dice.randrange(len(shards) - 1)
    if len(shards) <= SHARDS:
        done = trial.attempt("shard split", STREAM, shards[at])
    else:
        done = trial.attempt("shard merge", STREAM, *shards[at : at + 2])
    trial.counts["reshards"] += done


def move_shards(trial, dice):
    groups = list(range(1, FORMED_GROUPS + 1))
    status = trial.status()
    if len(status["cells"]) > 1:
        groups += [len(status["groups"]) - 1 - n for n in range(CELL_GROUPS)] * 4
    moves = [
        word
        for shard in dice.sample(list(trial.open_shards(STREAM)), 4)
        for word in ("--move", f"{STREAM}:{shard}:{dice.choice(groups)}")
    ]
    trial.counts["moves"] += trial.attempt("cluster balance", *moves)


def add_cell(trial, dice):
    for machine in [trial.cluster.add_node() for _ in range(3)]:
        machine.start()

    def is_added():
        trial.attempt("cluster add-cell", "--groups", CELL_GROUPS)
        return len(trial.status()["cells"]) > 1

    trial.wait_for("a second cell", is_added)
    trial.update_plan()
    trial.counts["cells added"] += 1
    move_shards(trial, dice)


def remove_cell(trial):
    def is_removed():
        cells = trial.status()["cells"]
        return len(cells) > 1 and trial.attempt(
            "cluster remove-cell", cells[-1]["cell"], "--move-data"
        )

    def has_retired():
        return any("is retired" in m.log.read_text() for m in machines)

    machines = trial.cluster.second_cell()
    trial.wait_for("the cell to be removed", lambda: has_retired() or is_removed())
    trial.cluster.discard_second_cell()
    trial.update_plan()
    trial.counts["cells removed"] += 1


def use_second_cell(trial, dice):
    """A cell joins, takes shards, and leaves again."""
    add_cell(trial, dice)
    for operation in dice.sample([reshard, move_shards, back_up_and_restore], 2):
        if not trial.is_ending.wait(dice.uniform(1, 3)):
            operation(trial, dice)
    remove_cell(trial)


def load_master_keys(trial, lines):
    """Changes the file, and waits until every node has read it."""
    cluster = trial.cluster
    draft = cluster.master_keys.with_suffix(".draft")
    draft.write_text("".join(lines))
    draft.replace(cluster.master_keys)
    ids = [hashlib.sha256(base64.b64decode(line)).hexdigest()[:16] for line in lines]
    loaded = set()

    def all_have_loaded():
        for machine in set(cluster.nodes) - loaded:
            status = trial.call("Cluster/GetClusterStatus", machine)
            if status["master_keys"]["ids"] == ids:
                loaded.add(machine)
            else:
                machine.signal(signal.SIGHUP)
        return loaded.issuperset(cluster.nodes)

    trial.wait_for("all nodes to load the master keys", all_have_loaded)


def rotate_master_key(trial, dice):
    """The runbook of docs/operate/encryption.md."""
    old, new = trial.cluster.master_keys.read_text(), new_master_key()
    load_master_keys(trial, [old, new])
    load_master_keys(trial, [new, old])
    trial.do("cluster rewrap-keys")
    create_backup(trial)
    load_master_keys(trial, [new])
    # A run that has a stream which was deleted since still needs the old key.
    verified = trial.client().attempt("backup verify", trial.backup_place)
    if "prune this run" in verified.stderr:
        trial.do("backup prune", trial.backup_place, "--keep", "1ms")
    verify_backup(trial)
    trial.counts["key rotations"] += 1


def create_backup(trial):
    def create():
        began_at = time.monotonic()
        made = trial.client().cli("backup create", trial.backup_place)
        return Backup(trial.backup_place, made["Backup"], began_at)

    trial.backup = trial.wait_for("a backup", create)
    trial.counts["backups"] += 1


def verify_backup(trial):
    done = trial.client().attempt("backup verify", trial.backup_place)
    if done.returncode:
        raise Broken(f"backup verify failed: {done.stderr}{done.stdout}")


def expect_puts_on_every_shard(trial, stream):
    """Returns the new records' ids. They follow all that the stream has."""
    before = trial.read(stream)
    names = {}
    for shard, about in trial.open_shards(stream).items():
        names[shard] = trial.unique("probe")
        trial.ask(
            "Records/PutRecord",
            stream_name=stream,
            partition_key="probe",
            explicit_hash_key=str(about["range"][0]),
            data=encoded(json.dumps({"id": names[shard]})),
        )
    after = trial.read(stream)
    for shard, name in names.items():
        old, new = before[shard], after[shard]
        if new[: len(old)] != old or {r[1] for r in new[len(old) :]} != {name}:
            raise Broken(f"{shard} of {stream} does not continue after its records")
    return set(names.values())


def back_up_and_restore(trial, dice):
    if dice.random() < 0.5:
        with trial.client().background("backup create", trial.backup_place):
            time.sleep(dice.uniform(0.1, 1))
    create_backup(trial)
    if dice.random() < 0.3:
        trial.do("backup prune", trial.backup_place, "--keep", "1m")
    verify_backup(trial)
    failed = []

    def restore():
        copy = trial.unique("copy")
        failed.append(copy)
        trial.client().text("backup restore", trial.backup_place, STREAM, "--as", copy)
        return failed.pop()

    def restore_afresh():
        while failed:
            trial.delete_stream(failed.pop())
        return restore()

    copy = trial.wait_for("a restored stream", restore_afresh)
    trial.history.add(
        "restored",
        what=f"the copy from run {trial.backup.run}",
        backup_began_at=trial.backup.began_at,
        records=trial.read(copy),
    )
    names = trial.put(copy, [trial.unique("new") for _ in range(300)])
    if missing := names - trial.ids_in(copy):
        raise Broken(f"the restored stream lacks {len(missing)} new records")
    trial.delete_stream(copy)
    trial.counts["streams restored"] += 1


# One round. Those that are quick come several times.
OPERATIONS = (
    *[reshard] * 4,
    *[move_shards] * 3,
    use_second_cell,
    rotate_master_key,
    back_up_and_restore,
)
