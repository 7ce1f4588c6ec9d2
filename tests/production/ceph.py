"""Ceph with one monitor, one OSD in memory, and its S3 gateway with one bucket."""

import base64
import contextlib
import email.utils
import hmac
import http.client
import pathlib
import re
import socket
import subprocess
import tempfile
import uuid

from processes import die_with_parent, free_port, wait_for

KEY_ID, SECRET = "trireme", "only-for-this-test"
BUCKET = "records"
START_SECONDS = 300
SETTINGS = """
[global]
fsid = {fsid}
mon host = v2:127.0.0.1:{monitor_port}
public addr = 127.0.0.1
auth cluster required = none
auth service required = none
auth client required = none
ms mon client mode = crc
run dir = {top}
crash dir = {top}
admin socket =
log file = {top}/$name.log
mon cluster log file = {top}/cluster.log
mon data = {top}/mon
mon data avail crit = 0
mon allow pool size one = true
osd data = {top}/osd
osd objectstore = memstore
memstore device bytes = 4294967296
osd pool default size = 1
osd pool default pg num = 1
osd pool default pgp num = 1
osd crush chooseleaf type = 0
rgw data = {top}/rgw
rgw frontends = beast endpoint=127.0.0.1:{gateway_port}
rgw thread pool size = 32
"""


class Ceph(contextlib.ExitStack):
    def __init__(self):
        super().__init__()
        if [name for _, name in socket.if_nameindex()] != ["lo"]:
            raise RuntimeError("Ceph has no authentication; use tests/compat/isolated")
        self.top = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.port = free_port()
        self.daemons = []

    def command(self, program, *arguments):
        return [program, "--conf", self.top / "ceph.conf", *arguments]

    def run(self, *words):
        subprocess.run(
            self.command(*words),
            check=True,
            timeout=START_SECONDS,
            stdout=subprocess.DEVNULL,
        )

    def launch(self, *words):
        daemon = subprocess.Popen(
            self.command(*words, "--foreground"), preexec_fn=die_with_parent
        )
        self.daemons.append(daemon)
        self.callback(daemon.wait)
        self.callback(daemon.kill)

    def start(self):
        fsid, osd, port = str(uuid.uuid4()), str(uuid.uuid4()), free_port()
        (self.top / "ceph.conf").write_text(
            SETTINGS.format(
                fsid=fsid, top=self.top, monitor_port=port, gateway_port=self.port
            )
        )
        for name in ("mon", "osd", "rgw"):
            (self.top / name).mkdir()
        monitors = self.top / "monmap"
        address = "--addv", "a", f"[v2:127.0.0.1:{port}]"
        self.run("monmaptool", "--create", "--fsid", fsid, *address, monitors)
        self.run("ceph-mon", "--id", "a", "--mkfs", "--monmap", monitors)
        self.launch("ceph-mon", "--id", "a")
        self.run("ceph", "osd", "new", osd)
        self.run("ceph-osd", "--id", "0", "--mkfs", "--osd-uuid", osd)
        self.launch("ceph-osd", "--id", "0")
        user = "--uid", KEY_ID, "--display-name", KEY_ID
        key = "--access-key", KEY_ID, "--secret-key", SECRET
        self.run("radosgw-admin", "user", "create", *user, *key)
        self.launch("radosgw")
        wait_for("Ceph's gateway to listen", self.is_listening, START_SECONDS)
        self.request("PUT")

    def is_listening(self):
        for daemon in self.daemons:
            if daemon.poll() is not None:
                raise RuntimeError(f"{daemon.args[0]} has exited")
        with socket.socket() as connection:
            return connection.connect_ex(("127.0.0.1", self.port)) == 0

    def request(self, method, key="", query="", body=None):
        """Returns the response's body. It signs with AWS's Signature Version 2."""
        path, date = f"/{BUCKET}/{key}", email.utils.formatdate(usegmt=True)
        signed = f"{method}\n\n\n{date}\n{path}".encode()
        mac = base64.b64encode(hmac.digest(SECRET.encode(), signed, "sha1")).decode()
        headers = {"date": date, "authorization": f"AWS {KEY_ID}:{mac}"}
        connection = http.client.HTTPConnection("127.0.0.1", self.port, START_SECONDS)
        with contextlib.closing(connection):
            connection.request(method, path + query, body, headers)
            response = connection.getresponse()
            content = response.read()
        if response.status >= 300:
            raise RuntimeError(f"{method} {path}: {response.status} {content}")
        return content

    def etags(self, prefix):
        """The ETag of each object, by its key."""
        listing = self.request("GET", query=f"?prefix={prefix}").decode()
        return dict(re.findall("<Key>(.*?)</Key>.*?<ETag>(.*?)</ETag>", listing))

    def environment(self):
        """For its clients."""
        return {
            "TRIREME_S3_ACCESS_KEY_ID": KEY_ID,
            "TRIREME_S3_SECRET_ACCESS_KEY": SECRET,
            "AWS_ENDPOINT_URL_S3": f"http://127.0.0.1:{self.port}",
            "AWS_REGION": "us-east-1",
            "no_proxy": "127.0.0.1,127.0.1.1,127.0.1.2,127.0.1.3",
        }
