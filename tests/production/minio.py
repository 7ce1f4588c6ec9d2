"""A MinIO server with one bucket, for tests and benchmarks."""

import contextlib
import http.client
import os
import pathlib
import shutil
import subprocess

from processes import die_with_parent, wait_for

KEY_ID, SECRET = "trireme", "only-for-this-test"
BUCKET = "records"


def find_minio(binaries):
    installed = pathlib.Path(binaries).resolve().parent / "compat/minio/bin"
    return shutil.which("minio", path=f"{os.environ['PATH']}:{installed}")


class Minio:
    def __init__(self, cluster, address):
        self.program = find_minio(cluster.bin)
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
        wait_for("MinIO to serve", self.is_serving)

    def is_serving(self):
        """It listens before it has loaded its buckets, and responds with 503 then."""
        with contextlib.closing(http.client.HTTPConnection(self.address)) as connection:

            def status(path):
                connection.request("HEAD", path)
                with connection.getresponse() as response:
                    return response.status

            with contextlib.suppress(ConnectionError):
                return (
                    status("/minio/health/cluster") == 200
                    and status(f"/{BUCKET}") < 500
                )
        return False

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
