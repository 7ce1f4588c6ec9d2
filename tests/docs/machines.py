"""Debian machines with systemd, SSH and a firewall, as containers on one bridge.

They need root, and have no route to anything else.
"""

import ctypes
import os
import pathlib
import shutil
import signal
import subprocess

from processes import wait_for

TOP = pathlib.Path(__file__).resolve().parents[2]
CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
HARNESS = os.getpid()
USER = "admin"
PACKAGES = "chrony curl dbus nftables openssh-server openssl sudo systemd-sysv"
ADDRESSES = {
    "workstation": "10.0.0.10",
    "minio": "10.0.0.20",
    "node-1": "10.0.1.10",
    "node-2": "10.0.2.10",
    "node-3": "10.0.3.10",
    "node-4": "10.0.2.11",
    "node-5": "10.0.1.12",
    "node-6": "10.0.2.12",
    "node-7": "10.0.3.12",
}
# The machines cannot download anything, so the image has all that they install.
PREPARE = f"""
printf '#!/bin/sh\\nexit 101\\n' > /usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
apt-get update -qq
apt-get satisfy -qq --no-install-recommends "$@" {PACKAGES} >/dev/null
rm -r /usr/sbin/policy-rc.d /etc/apt/sources.list /var/lib/apt/lists/*
echo 'APT::Get::Assume-Yes "true";' > /etc/apt/apt.conf.d/yes
useradd --create-home --shell /bin/bash {USER}
echo '{USER} ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/{USER}
su {USER} -c 'ssh-keygen -q -t ed25519 -N "" -f ~/.ssh/id_ed25519
  cp ~/.ssh/id_ed25519.pub ~/.ssh/authorized_keys
  echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" > ~/.ssh/known_hosts'
"""


def call(*words):
    return subprocess.check_output([str(word) for word in words], text=True)


def make_image(image, packages):
    """It has the dependencies of these Debian packages, but not the packages."""
    needs = [call("dpkg-deb", "--field", one, "Depends").strip() for one in packages]
    recipe = image / "recipe"
    if recipe.exists() and recipe.read_text() == str([PREPARE, needs]):
        return
    clean = TOP / "build/clean-bookworm"
    call(TOP / "deploy/clean_debian", "bookworm", clean)
    shutil.rmtree(image, ignore_errors=True)
    call("cp", "-a", clean, image)
    environment = "env", "LC_ALL=C", "DEBIAN_FRONTEND=noninteractive"
    call("chroot", image, *environment, "sh", "-ec", PREPARE, "sh", *needs)
    recipe.write_text(str([PREPARE, needs]))


def make_network():
    """Moves this process to new namespaces, which end with it."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET | CLONE_NEWNS) != 0:
        raise OSError(ctypes.get_errno(), "cannot create namespaces")
    call("mount", "--make-rprivate", "/")
    call("mount", "-t", "tmpfs", "tmpfs", "/run")
    call("ip", "link", "add", "machines", "up", "type", "bridge")


class Machine:
    def __init__(self, name, image, directory):
        """Boots it. Its changes to the image are kept in `directory`."""
        self.name, self.host = name, f"{name}.example.com"
        self.root, upper, work = (directory / one for one in ("root", "upper", "work"))
        self.home = self.root / "home" / USER
        for path in (self.root, upper, work):
            path.mkdir(parents=True)
        layers = f"lowerdir={image},upperdir={upper},workdir={work}"
        call("mount", "-t", "overlay", "-o", layers, "overlay", self.root)
        (self.root / "etc/hosts").write_text(
            "127.0.0.1 localhost\n"
            + "".join(
                f"{address} {one}.example.com {one}.internal.example.com {one}\n"
                for one, address in ADDRESSES.items()
            )
        )
        self.connect()
        self.process = subprocess.Popen(
            [
                *("systemd-nspawn", "--boot", "--register=no", "--keep-unit", "-q"),
                *(f"--directory={self.root}", f"--machine={name}", "--console=pipe"),
                f"--network-namespace-path=/run/netns/{name}",
                "--capability=CAP_NET_ADMIN",
                *("--resolv-conf=off", "--link-journal=no", "--timezone=off"),
            ],
            env={**os.environ, "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1"},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            preexec_fn=self.enter_cgroup,
        )

    def connect(self):
        name, inside = self.name, ("ip", "-n", self.name)
        call("ip", "netns", "add", name)
        peer = "type", "veth", "peer", "eth0", "netns", name
        call("ip", "link", "add", name, "up", "master", "machines", *peer)
        call(*inside, "address", "add", f"{ADDRESSES[name]}/16", "dev", "eth0")
        call(*inside, "link", "set", "eth0", "up")

    def cgroups(self, kinds):
        mounts = call("findmnt", "-nlo", "TARGET", "-t", kinds).split()
        return [pathlib.Path(one, f"trireme-{HARNESS}-{self.name}") for one in mounts]

    def enter_cgroup(self):
        """The machines would otherwise share the control groups of their services."""
        group = self.cgroups("cgroup2")[0]
        group.mkdir()
        (group / "cgroup.procs").write_text("0")

    def await_boot(self):
        wait_for(f"{self.name} to boot", self.init)
        self.run("sudo systemctl start ssh")

    def init(self):
        """The ID of the machine's systemd, once it runs."""
        pid = self.process.pid
        for child in (
            pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        ):
            if os.path.exists(f"/proc/{child}/root/run/systemd/private"):
                return child
        return None

    def attempt(self, script, text=""):
        """Runs it as the administrator, in the directory where the last one ended."""
        script = (
            'set -euo pipefail; [[ ! -d $(cat ~/.cwd) ]] || cd "$(cat ~/.cwd)"\n'
            f"export SUDO_EDITOR=~/editor\n{script}\npwd > ~/.cwd"
        )
        login = "runuser", "--login", USER, "--command", f"touch .cwd; {script}"
        return subprocess.run(
            ["nsenter", "--all", "--target", self.init(), *login],
            env={"PATH": "/usr/sbin:/usr/bin"},
            input=text,
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=300,
            check=False,
        )

    def run(self, script, text=""):
        done = self.attempt(script, text)
        if done.returncode != 0:
            raise AssertionError(f"{self.name} failed to run:\n{script}\n{done.stdout}")
        return done.stdout

    def power_off(self):
        """It loses its power and its disk."""
        if self.process is None:
            return
        if init := self.init():
            os.kill(int(init), signal.SIGKILL)
        else:
            self.process.terminate()
        self.process.wait()
        self.process = None
        call("ip", "link", "delete", self.name)
        call("ip", "netns", "delete", self.name)
        call("umount", self.root)
        shutil.rmtree(self.root.parent)
        for group in filter(os.path.exists, self.cgroups("cgroup,cgroup2")):
            call("find", group, "-depth", "-type", "d", "-delete")
