"""The story of backup_faults_test.py, with the backup in MinIO."""

import sys
import unittest

import backup_faults_test
from minio import BUCKET, Minio, find_minio
from processes import free_port
from production import BINARIES


class MinioBackupTest(backup_faults_test.LoadedBackupTest):
    @classmethod
    def prepare(cls, cluster):
        minio = Minio(cluster, f"127.0.0.1:{free_port()}")
        minio.start()
        cls.addClassCleanup(minio.kill)
        cluster.variables = minio.environment()

    def place(self):
        return f"s3://{BUCKET}/some/backups"

    def expect_corruption_to_be_named(self, place):
        """MinIO has checksums of its own."""


if __name__ == "__main__":
    if not find_minio(BINARIES):
        print("This test is skipped: there is no minio")
        sys.exit(77)
    unittest.main()
