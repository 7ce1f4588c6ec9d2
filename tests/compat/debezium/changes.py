"""Debezium Server copies a table into a stream, and then its changes.

    changes.py FOLDER PAGE mariadb|postgresql

FOLDER has Debezium Server; PAGE its configuration, as people copy it. The
database is one of our own, in a temporary folder.
"""

import json
import os
import re
import shutil
import signal
import subprocess
import sys

import boto3
from busy_stream import fail, until
from servers import die_with_parent, free_ports

ROWS = 200
SETUP = """
CREATE TABLE orders (id INT PRIMARY KEY, item VARCHAR(100), amount INT);
"""
CHANGES = """
INSERT INTO orders VALUES (1000, 'new', 1);
UPDATE orders SET amount = 99 WHERE id = 1;
DELETE FROM orders WHERE id = 2;
"""

kinesis = boto3.client("kinesis", endpoint_url=os.environ["AWS_ENDPOINT_URL"])


class Database:
    """What both have in common: a process, and statements it is sent."""

    BEGINNING = ""  # Of all statements about the table.

    def __init__(self, user):
        self.beginning = ""
        self.folder = os.path.join(os.environ["COMPAT_FOLDER"], "database")
        (self.port,) = free_ports(1)
        os.mkdir(self.folder)
        os.chmod(os.environ["COMPAT_FOLDER"], 0o755)
        shutil.chown(self.folder, user)
        self.as_user = ["runuser", "-u", user, "--"]
        with open(self.folder + ".log", "wb") as self.log:
            self.prepare()
            self.process = subprocess.Popen(
                self.as_user + self.server(),
                cwd=self.folder,
                stdout=self.log,
                stderr=subprocess.STDOUT,
                preexec_fn=die_with_parent,
            )
        until("the database", lambda: self.run("SELECT 1;") == 0)
        self.must_run(self.USERS)
        self.beginning = self.BEGINNING
        self.must_run(
            SETUP
            + "".join(
                "INSERT INTO orders VALUES (%d, 'item %d', %d);" % (i, i, i % 10)
                for i in range(ROWS)
            )
        )

    def call(self, *command):
        subprocess.run(
            self.as_user + list(command),
            cwd=self.folder,
            check=True,
            stdout=self.log,
            stderr=self.log,
        )

    def run(self, statements):
        return subprocess.run(
            self.as_user + self.client(),
            cwd=self.folder,
            input=(self.beginning + statements).encode(),
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        ).returncode

    def must_run(self, statements):
        if self.run(statements) != 0:
            fail("the database refuses: " + statements[:200])

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        self.process.wait(20)


class MariaDb(Database):
    SECTION, PORT, STREAM = "MariaDB", 3306, "shop.inventory.orders"
    BEGINNING = "USE inventory;"
    USERS = """
CREATE DATABASE inventory;
CREATE USER debezium@'%' IDENTIFIED BY 'secret';
GRANT ALL ON *.* TO debezium@'%';
"""

    def __init__(self):
        super().__init__("mysql")

    def prepare(self):
        self.call(
            "mariadb-install-db",
            "--no-defaults",
            "--skip-test-db",
            "--auth-root-authentication-method=normal",
            "--datadir=" + self.folder,
        )

    def server(self):
        return [
            "mariadbd",
            "--no-defaults",
            "--datadir=" + self.folder,
            "--socket=" + self.folder + "/socket",
            "--bind-address=127.0.0.1",
            "--port=%d" % self.port,
            "--log-bin",
            "--binlog-format=ROW",
            "--server-id=1",
        ]

    def client(self):
        return ["mariadb", "--no-defaults", "--socket=socket", "-u", "root"]


class PostgreSql(Database):
    SECTION, PORT, STREAM = "PostgreSQL", 5432, "shop.public.orders"
    USERS = "CREATE ROLE debezium SUPERUSER LOGIN PASSWORD 'secret';"

    def __init__(self):
        programs = "/usr/lib/postgresql"
        self.bin = os.path.join(programs, max(os.listdir(programs)), "bin")
        super().__init__("postgres")

    def prepare(self):
        self.call(self.bin + "/initdb", "-D", "data", "-A", "trust", "-N")

    def server(self):
        return [
            self.bin + "/postgres",
            "-D",
            "data",
            "-k",
            self.folder,
            "-h",
            "127.0.0.1",
            "-p",
            str(self.port),
            "-c",
            "wal_level=logical",
        ]

    def client(self):
        return [
            self.bin + "/psql",
            "-h",
            self.folder,
            "-p",
            str(self.port),
            "-q",
            "-v",
            "ON_ERROR_STOP=1",
            "postgres",
        ]


def configure(folder, page, database):
    """The page's common lines, and those below the database's name."""
    with open(page, encoding="utf-8") as text:
        parts = re.split(r"```(?:properties)?\n", text.read())
    section = next(
        i for i, part in enumerate(parts) if part.lstrip().startswith(database.SECTION)
    )
    properties = parts[1] + parts[section + 1]
    for old, new in (
        ("http://localhost:4567", os.environ["AWS_ENDPOINT_URL"]),
        ("port=%d" % database.PORT, "port=%d" % database.port),
        ("dbname=inventory", "dbname=postgres"),
    ):
        properties = properties.replace(old, new)
    os.makedirs(os.path.join(folder, "config"), exist_ok=True)
    os.makedirs(os.path.join(folder, "data"), exist_ok=True)
    with open(
        os.path.join(folder, "config", "application.properties"), "w", encoding="utf-8"
    ) as file:
        file.write(properties + "quarkus.http.port=0\n")


class Changes:
    """What the stream has so far, by operation."""

    def __init__(self, stream):
        self.position = kinesis.get_shard_iterator(
            StreamName=stream,
            ShardId="shardId-000000000000",
            ShardIteratorType="TRIM_HORIZON",
        )["ShardIterator"]
        self.rows = {}

    def read(self):
        answer = kinesis.get_records(ShardIterator=self.position)
        self.position = answer["NextShardIterator"]
        for record in answer["Records"]:
            if record["Data"] in (b"", b"default"):
                continue  # The end of a deleted row's history.
            change = json.loads(record["Data"])
            change = change.get("payload", change)
            self.rows.setdefault(change["op"], []).append(
                (change["before"], change["after"])
            )
        return self.rows


def main():
    debezium, page, kind = sys.argv[1:]
    database = {"mariadb": MariaDb, "postgresql": PostgreSql}[kind]()
    for name in ("shop", database.STREAM):
        kinesis.create_stream(StreamName=name, ShardCount=1)
        kinesis.get_waiter("stream_exists").wait(
            StreamName=name, WaiterConfig={"Delay": 1}
        )
    changes = Changes(database.STREAM)
    folder = os.path.join(os.environ["COMPAT_FOLDER"], "debezium")
    os.mkdir(folder)
    for name in os.listdir(debezium):
        if name != "config":
            os.symlink(os.path.join(debezium, name), os.path.join(folder, name))
    configure(folder, page, database)
    log_path = folder + ".log"
    with open(log_path, "wb") as log:
        server = subprocess.Popen(
            ["./run.sh"],
            cwd=folder,
            stdout=log,
            stderr=subprocess.STDOUT,
            preexec_fn=die_with_parent,
        )

    def came():
        if server.poll() is not None:
            fail("Debezium ended with code %d" % server.returncode)
        return changes.read()

    try:
        until("all rows", lambda: len(came().get("r", [])) >= ROWS)
        database.must_run(CHANGES)
        until("all changes", lambda: {"c", "u", "d"} <= set(came()))
        if (
            len(changes.rows["r"]) != ROWS
            or changes.rows["c"][0][1]["item"] != "new"
            or changes.rows["u"][0][1]["amount"] != 99
            or changes.rows["d"][0][0]["id"] != 2
        ):
            fail("other changes came: %s" % changes.rows)
        print("ok")
    except BaseException:
        with open(log_path, encoding="utf-8", errors="replace") as log:
            print("".join(log.readlines()[-60:]))
        raise
    finally:
        server.terminate()
        server.wait(30)
        database.stop()


if __name__ == "__main__":
    main()
