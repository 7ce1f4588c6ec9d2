"""A MinIO server with one bucket, for the torture test and the benchmarks."""

import os
import shutil
import socket
import subprocess

from processes import die_with_parent, wait_for

KEY_ID, SECRET = "trireme", "only-for-this-test"
BUCKET = "records"


class Minio:
    def __init__(self, cluster, address):
        installed = cluster.bin.parent / "compat/minio/bin"
        self.program = shutil.which("minio", path=f"{os.environ['PATH']}:{installed}")
        if not self.program:
            raise RuntimeError("there is no minio; tests/compat/install brings one")
        self.address = address
        self.directory = cluster.directory / "minio"
        self.log = cluster.directory / "minio.log"
        self.process = None
        # Each directory is a bucket.
        (self.directory / BUCKET).mkdir(parents=True)

    def start(self):
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                [self.program, "server", "--address", self.address, self.directory],
                env={
                    "HOME": str(self.directory.parent),
                    "MINIO_ROOT_USER": KEY_ID,
                    "MINIO_ROOT_PASSWORD": SECRET,
                    "MINIO_BROWSER": "off",
                    "MINIO_UPDATE": "off",
                },
                stdout=log,
                stderr=log,
                preexec_fn=die_with_parent,
            )
        wait_for("MinIO to listen", self.is_listening)

    def is_listening(self):
        host, port = self.address.split(":")
        with socket.socket() as connection:
            return connection.connect_ex((host, int(port))) == 0

    def kill(self):
        self.process.kill()
        self.process.wait()

    def environment(self, address=None):
        """For its clients. `address` is that of a proxy."""
        address = address or self.address
        return {
            "TRIREME_S3_ACCESS_KEY_ID": KEY_ID,
            "TRIREME_S3_SECRET_ACCESS_KEY": SECRET,
            "AWS_ENDPOINT_URL_S3": f"http://{address}",
            "AWS_REGION": "us-east-1",
            "no_proxy": "127.0.0.1,127.0.1.1,127.0.1.2,127.0.1.3",
        }
