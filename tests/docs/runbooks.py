"""Follows the procedures of docs/operate on machines with systemd, SSH and sudo.

    sudo PYTHONPATH=tests/production python3 -B tests/docs/runbooks.py

Each shell block runs as it is written, apart from its placeholders. Records are put
between the procedures, and all of them must be readable after each one.
"""

import base64
import json
import pathlib
import re
import shlex
import shutil
import subprocess
import tempfile

import machines
from code_blocks import code_blocks
from machines import TOP
from processes import wait_for

MANUAL = TOP / "docs/operate"
IMAGE = TOP / "build/runbooks"
TOOLS = TOP / "build/runbook-tools"
PREFIX = "/opt/trireme"
S3_SECRET = "only-for-this-test"
S3_VARIABLES = (
    "TRIREME_S3_ACCESS_KEY_ID=backups\n"
    f"TRIREME_S3_SECRET_ACCESS_KEY={S3_SECRET}\n"
    "AWS_ENDPOINT_URL_S3=https://minio.example.com:9000\n"
)


class Manual:
    def __init__(self):
        self.blocks = {
            path.stem: code_blocks(path.read_text()) for path in MANUAL.glob("*.md")
        }
        # That page needs a Kubernetes cluster and a registry.
        del self.blocks["kubernetes"]
        self.unused = {
            (page, block.line)
            for page, blocks in self.blocks.items()
            for block in blocks
            if block.is_run
        }

    def find(self, page, pattern, nth=0):
        found = [one for one in self.blocks[page] if re.search(pattern, one.code)]
        assert len(found) > nth, f"{page}.md has no block with '{pattern}'"
        print(f"==> {page}.md:{found[nth].line}", flush=True)
        self.unused.discard((page, found[nth].line))
        return found[nth].code


class Page:
    """Runs the blocks of a page, which it finds by regular expressions."""

    def __init__(self, manual, name):
        self.manual, self.name = manual, name

    def code(self, pattern, nth=0, replace=()):
        code = self.manual.find(self.name, pattern, nth)
        for old, new in dict(replace).items():
            assert old in code, f"the block has no '{old}':\n{code}"
            code = code.replace(old, new)
        return code

    def run(self, machine, *patterns, text="", **choice):
        """Returns the output of the last block."""
        return [machine.run(self.code(one, **choice), text) for one in patterns][-1]

    def fail(self, machine, pattern, cause, nth=0):
        done = machine.attempt(self.code(pattern, nth))
        assert done.returncode != 0 and re.search(cause, done.stdout), done.stdout


def set_editor(machine, script):
    """The next `sudoedit` runs the script on the file $1."""
    machine.run("cat > ~/editor; chmod +x ~/editor", f"#!/bin/sh\n{script}\n")


def set_first_block(node, yaml):
    node.run("cat > ~/first.yaml", yaml + "\n")
    set_editor(
        node, 'sed -i -e "/^# These keys/r $HOME/first.yaml" -e "/^node:/,/^$/d" "$1"'
    )


def assert_in(part, text):
    assert part in text, f"'{part}' is not in:\n{text}"


class Story:
    def __init__(self, directory):
        self.directory, self.manual = directory, Manual()
        self.machines, self.records = [], []
        self.production = Page(self.manual, "production")
        self.backups = Page(self.manual, "backups")
        self.replacing = Page(self.manual, "replacing-a-node")
        self.security = Page(self.manual, "security")

    def boot(self, name):
        self.machines.append(machines.Machine(name, IMAGE, self.directory / name))
        self.machines[-1].await_boot()
        return self.machines[-1]

    def stored(self, stream="orders"):
        output = self.desk.run(f"trireme --output json get {stream} 2>/dev/null")
        lines = map(json.loads, output.splitlines())
        return sorted(base64.b64decode(one["Data"]).decode() for one in lines)

    def check_records(self):
        new = [f"record-{len(self.records) + number}" for number in range(500)]
        self.desk.run("trireme put orders --key-field 1", "\n".join(new))
        self.records = sorted(self.records + new)
        assert self.stored() == self.records, "the stream has other records"

    def build(self):
        both = {"release packages": "release archive packages"}
        commands = self.production.code("deploy/release", replace=both)
        subprocess.run(["bash", "-ec", commands], cwd=TOP, check=True)
        self.packages = [
            next((TOP / "build-pinned/release").glob(f"{name}_*.deb"))
            for name in ("trireme", "trireme-server")
        ]
        machines.make_image(IMAGE, self.packages)
        if not TOOLS.exists():
            create = "micromamba", "create", "-yq", "-c", "conda-forge", "-p", TOOLS
            machines.call(*create, "grpcurl", "minio-server")

    def send_files(self, node):
        names = {"node-1 node-2 node-3": node.name}
        self.production.run(self.desk, "for node in", replace=names)

    def install(self, node, yaml, addresses=()):
        """Steps 4 to 6 of the set-up."""
        self.production.run(node, "apt update")
        self.production.run(node, "table inet", replace=addresses)
        example = {}
        if node.name == "node-7":
            self.install_archive(node)
            packaged = "/usr/share/doc/trireme-server/examples"
            example = {packaged: f"{PREFIX}/deploy/config"}
        else:
            self.production.run(node, "cd ~/trireme-setup")
        if not self.records and node.name == "node-1":
            self.use_development_cluster(node)
        self.production.run(node, "rm -rf /var/lib/trireme/dev")
        self.production.run(node, "-m 0750 /etc/trireme", replace=example)
        set_first_block(node, yaml)
        self.production.run(node, "iterator_secret:", "--check-config")

    def install_archive(self, node):
        (archive,) = (TOP / "build-pinned/release").glob("*.tar.gz")
        shutil.copy(archive, node.home)
        node.run("cd")
        for block in code_blocks((TOP / "docs/start/install.md").read_text()):
            if re.search("--strip-components|useradd", block.code):
                node.run(block.code)
        node.run(f"sudo ln -s {PREFIX}/bin/* /usr/local/bin/; cd ~/trireme-setup")
        owners = node.run(f"find {PREFIX} -printf '%u\\n' | sort -u")
        assert owners == "root\n", f"others than root can change the programs: {owners}"

    def use_development_cluster(self, node):
        node.run("trireme cluster status --wait; trireme stream create orders --wait")
        assert_in(
            "period_seconds", Page(self.manual, "monitoring").run(node, "/history")
        )
        self.security.run(node, "trireme auth enable")
        assert node.attempt("trireme stream list").returncode != 0

    def set_up(self):
        page, self.desk = self.production, self.boot("workstation")
        for package in self.packages:
            shutil.copy(package, self.desk.home)
        page.run(self.desk, "mkdir -m 700 ~", "cert ca", "> iterator-secret")
        self.nodes = [self.boot(f"node-{number}") for number in (1, 2, 3)]
        page.run(self.desk, "for node in")
        for number, node in enumerate(self.nodes, 1):
            self.install(node, page.code(f"^node: {number}"))
            page.run(node, "TRIREMED_OPTIONS")
        page.run(self.desk, "context save")
        assert_in("user/ann", page.run(self.desk, "whoami"))
        page.run(self.desk, "stream create", "key create ingest")
        assert_in("order", page.run(self.desk, "billing-key; trireme tail"))
        assert page.run(self.desk, "readyz").count("ok\n") == 3
        page.fail(self.desk, "ingest-key; trireme tail", "AccessDeniedException")
        page.run(self.desk, "ssh -t")
        self.records = [f'{{"order": {number}}}' for number in (1, 2, 3)]
        assert (
            self.desk.attempt(f"curl -m 1 {self.nodes[0].host}:7425").returncode == 28
        )
        page.run(self.nodes[2], "ReadWritePaths")
        self.desk.run("trireme cluster status --wait")

    def inspect(self):
        page, first = Page(self.manual, "failures"), self.nodes[0]
        # The first block has one line for the workstation, and one for a node.
        on_node = {"sudo journalctl": f"ssh {first.host} sudo journalctl"}
        page.run(self.desk, "journalctl", replace=on_node)
        page.run(self.desk, "--group 3", "--repair")
        page = Page(self.manual, "monitoring")
        page.run(self.desk, "cluster status", "create prometheus", "trireme debug")

    def manage_keys(self):
        page, desk = self.security, self.desk
        shutil.copy(TOOLS / "bin/grpcurl", desk.root / "usr/local/bin")
        assert_in("orders", page.run(desk, "grpcurl"))
        page.run(desk, "delete-user")
        rotated = page.run(desk, "key rotate")
        old = re.search(r"key disable (TR\w+)", rotated)[1]
        page.run(desk, "key disable", replace={"TR4F0C9A21D7B36E58C1": old})
        desk.run("(. ./ingest-key; trireme whoami)")
        page.run(desk, "role put", "AWS_ROLE_ARN")
        page.run(desk, "trireme login\n", text=desk.run("cat ann-key"))
        self.production.run(desk, "context save")

    def install_everywhere(self, name, target):
        for node in self.nodes:
            node.run(f"sudo tee /etc/trireme/{target}", self.desk.run(f"cat {name}"))
            node.run("sudo systemctl reload triremed")

    def rotate_master_key(self):
        page, desk = Page(self.manual, "encryption"), self.desk
        desk.run("mv master-keys old-key")
        page.run(desk, "rand -base64")
        new = page.run(desk, "sha256sum").strip()
        for order in ("old-key master-keys", "master-keys old-key"):
            self.install_everywhere(order, "master-keys")
        wait_for(
            "the new key", lambda: not desk.attempt(page.code("rewrap")).returncode
        )
        self.install_everywhere("master-keys", "master-keys")
        assert_in(new, self.nodes[0].run("sudo journalctl -u triremed"))
        page.run(desk, "start-stream-encryption", "--compression zstd")

    def renew_certificates(self):
        page, desk = self.security, self.desk
        page.run(desk, "certs-new")
        self.install_everywhere("both.crt", "ca.crt")
        desk.run("mv certs certs-old; mv certs-new certs")
        desk.run("trireme context save production --tls-ca both.crt")
        for node in self.nodes:
            page.run(desk, "ssh -t", replace={"node-1": node.name})
        self.install_everywhere("certs/ca.crt", "ca.crt")
        desk.run("trireme context save production --tls-ca certs/ca.crt")
        for node in self.nodes:
            node.run("sudo systemctl restart triremed")
            desk.run("trireme cluster status --wait")
        # These would replace the files of the cluster.
        desk.run("mkdir ~/scratch; cd ~/scratch")
        page.run(desk, "# Once", "key generate")
        desk.run("cd ~/trireme-admin")

    def copy_backup(self, node, source=None, directory="/mnt/backup"):
        self.backups.run(node, '"\\$USER" -m 0700 /mnt/restore')
        names = {"node-1.example.com": node.host, "/mnt/backup": directory}
        self.backups.run(source or self.desk, "scp -r", replace=names)
        self.backups.run(node, "chown -R trireme:")

    def back_up(self):
        page, desk, node = self.backups, self.desk, self.nodes[0]
        listed = page.run(desk, "--streams")
        run = re.search(r"\d{8}T[\d.]+Z-\w+", listed)[0]
        page.run(desk, "create backups")
        for line in page.code(r"0 \* \* \* \*").splitlines():
            desk.run(line.split(maxsplit=5)[5])
        page.run(desk, "^trireme backup verify")
        self.copy_backup(node)
        assert_in("the drill has passed", page.run(node, "/mnt/restore --drill"))
        page.run(node, "sudo rm -r")
        page.run(desk, "--dry-run")
        names = {
            "2026-11-23T17:00:00Z": "$(date -u +%FT%T.999Z)",
            "20261123T020000.113Z-5c01e9aa": run,
        }
        # The lines are alternatives, and a restore does not replace a stream.
        for line in page.code("orders-of-monday", replace=names).splitlines():
            restores = line.endswith(("backup orders", run))
            desk.run("trireme stream delete orders --wait\n" * restores + line)
            assert self.stored() == self.records, line
        assert self.stored("orders-of-monday") == self.records

    def back_up_to_s3(self):
        desk, node, store = self.desk, self.nodes[0], self.boot("minio")
        shutil.copy(TOOLS / "bin/minio", store.root / "usr/local/bin")
        desk.run(
            f"trireme cert node minio {store.host}\n"
            f"ssh {store.host} mkdir -p .minio/certs objects/backups\n"
            f"scp certs/minio.crt {store.host}:.minio/certs/public.crt\n"
            f"scp certs/minio.key {store.host}:.minio/certs/private.key"
        )
        store.run(
            "sudo systemd-run --uid=$USER -E MINIO_ROOT_USER=backups"
            f" -E MINIO_ROOT_PASSWORD={S3_SECRET} -E MINIO_UPDATE=off"
            " minio server ~/objects"
        )
        for machine in (desk, node):
            trusted = "sudo tee -a /etc/ssl/certs/ca-certificates.crt"
            machine.run(trusted, desk.run("cat certs/ca.crt"))
        ready = f"curl -f https://{store.host}:9000/minio/health/cluster"
        wait_for("MinIO", lambda: desk.attempt(ready).returncode == 0)
        exports = Page(self.manual, "object-stores").code(
            "export", replace={"...": S3_SECRET}
        )
        desk.run(exports + self.backups.code("create s3://"))
        set_editor(node, f'printf %s {shlex.quote(S3_VARIABLES)} >> "$1"')
        self.backups.run(node, "chmod 0640")
        node.run("sudo install -d -o trireme -g trireme -m 0700 /mnt/scratch")
        assert_in("the drill has passed", self.backups.run(node, "set -a"))
        store.power_off()

    def upgrade(self):
        page = Page(self.manual, "upgrading")
        page.run(self.desk, "--check")
        for node in self.nodes:
            self.desk.run(f"scp *.deb {node.host}:")
            page.run(node, "dpkg-deb")
            # The packages have the version that is installed already.
            page.run(node, "apt install", replace={"install": "install --reinstall"})
            page.run(self.desk, "--wait")
        page.run(self.desk, "finalize-upgrade")

    def replace_disk(self):
        page, node = self.replacing, self.nodes[1]
        page.run(self.desk, "drain 2 --timeout", nth=1)
        page.run(node, "^sudo systemctl stop", "data.old", "-m 0700 /var/lib/trireme")
        page.run(self.desk, "--timeout 6h", "--timeout 1h")

    def change_address(self):
        page, node = self.replacing, self.nodes[1]
        renewal = self.security.code("ssh -t", replace={"node-1": node.name})
        self.desk.run(page.code("cert node node-2") + renewal.split("\n", 1)[1])
        node.run("sudo systemctl stop triremed")
        page.run(self.desk, "--address node-2.internal")
        node.run("sudo sed -i '/advertise/s/node-2/&.internal/' /etc/trireme/node.yaml")
        node.run("sudo systemctl start triremed")
        assert_in("node-2.internal", self.desk.run("trireme cluster status --wait"))

    def replace_machine(self):
        page, desk, new = self.replacing, self.desk, self.boot("node-4")
        old, others = self.nodes[1], self.nodes[::2]
        page.run(desk, "cert node node-4")
        self.production.run(new, "apt update")
        self.production.run(new, "table inet", replace={"10.0.2.10": "10.0.2.11"})
        set_first_block(new, page.code("^node: 2"))
        page.run(new, "sudoedit")
        page.run(desk, "drain 2 --timeout")
        page.run(old, "disable --now")
        for node in others:
            page.run(node, "nftables.conf")
        page.run(desk, "--address node-4")
        page.run(new, "--check-config")
        page.run(
            desk, "cluster verify", "context save", "^trireme cluster drain 2 --undo"
        )
        for node in others:
            page.run(node, "s/node-2")
        old.power_off()
        self.nodes[1] = new

    def scale(self):
        page, desk = Page(self.manual, "scaling"), self.desk
        page.run(desk, "--move orders", "add-groups")
        cell = [self.boot(f"node-{number}") for number in (5, 6, 7)]
        everyone = ", ".join(machines.ADDRESSES[one.name] for one in self.nodes + cell)
        for node in self.nodes:
            node.run(
                f"sudo sed -i '/7425 ip/s/{{.*}}/{{ {everyone} }}/' /etc/nftables.conf"
            )
            node.run("sudo systemctl restart nftables")
        for node, zone in zip(cell, "abc", strict=True):
            desk.run(f"trireme cert node {node.name} {node.host}")
            self.send_files(node)
            names = {"4\n": f"{node.name[-1]}\n", "node-4": node.name, "-a": f"-{zone}"}
            firewall = {"10.0.1.10, 10.0.2.10, 10.0.3.10": everyone}
            self.install(node, page.code("^node: 4", replace=names), firewall)
            self.production.run(node, "TRIREMED_OPTIONS")
        wait_for(
            "the new nodes", lambda: not desk.attempt(page.code("add-cell")).returncode
        )
        page.run(desk, "status --wait")
        # These are groups of the new cell, and the shard may be in one already.
        move = "trireme cluster balance --move orders:1"
        desk.run(f"{move}:17 || {move}:18")
        self.check_records()
        page.run(desk, "drain --cell")
        page.fail(desk, "remove-cell 2\n", "still has records")
        page.run(desk, "--move-data")
        for node in cell:
            node.power_off()

    def lose_two_zones(self):
        page, desk, survivor = self.backups, self.desk, self.nodes[0]
        desk.run("trireme cluster verify")  # The survivor then has every record.
        for node in self.nodes[1:]:
            node.power_off()
        page.run(survivor, "^sudo systemctl stop")
        confirmed = {
            "--salvage /mnt/salvage": "--salvage /mnt/salvage --confirm production"
        }
        page.run(survivor, "--salvage", replace=confirmed)
        page.run(survivor, 'chown -R "', "data.old")
        survivor.run("sudo apt purge trireme-server; sudo rm -r /etc/trireme")
        survivor.run("sudo sed -i '/^table inet trireme/,$d' /etc/nftables.conf")
        self.nodes[1:] = [self.boot("node-2"), self.boot("node-3")]
        self.production.run(desk, "for node in")
        for number, node in enumerate(self.nodes, 1):
            self.install(node, self.production.code(f"^node: {number}"))
            self.copy_backup(node, survivor, "/mnt/salvage")
            node.run(
                "sudo tee /etc/default/triremed", page.code('--restore /mnt/restore"')
            )
            page.run(node, "journalctl", replace={" -f": " -n 20"})
        self.production.run(desk, "context save")

    def use_client_certificate(self):
        node = self.nodes[0]
        node.run(
            "sudo sed -i -e '/^tls:/a\\  ca: /etc/trireme/ca.crt' -e '/^kinesis:/,$d'"
            " /etc/trireme/node.yaml; sudo systemctl restart triremed"
        )
        self.desk.run(f"trireme context save other --endpoint https://{node.host}:7420")
        assert_in("user/ann", self.security.run(self.desk, "cert client"))

    def run(self):
        self.build()
        machines.make_network()
        for procedure in (
            self.set_up,
            self.inspect,
            self.manage_keys,
            self.rotate_master_key,
            self.renew_certificates,
            self.back_up,
            self.back_up_to_s3,
            self.upgrade,
            self.replace_disk,
            self.change_address,
            self.replace_machine,
            self.scale,
            self.lose_two_zones,
        ):
            procedure()
            self.check_records()
        self.use_client_certificate()
        assert not self.manual.unused, f"never run: {sorted(self.manual.unused)}"


def main():
    with tempfile.TemporaryDirectory(dir=TOP / "build") as directory:
        story = Story(pathlib.Path(directory))
        try:
            story.run()
        except BaseException:
            for machine in (one for one in story.machines if one.process):
                log = machine.attempt("sudo journalctl -u triremed -n 15").stdout
                print(f"--- the end of the log of {machine.name}:\n{log}")
            raise
        finally:
            for machine in story.machines:
                machine.power_off()
    print(f"all procedures have passed, with {len(story.records)} records")


if __name__ == "__main__":
    main()
