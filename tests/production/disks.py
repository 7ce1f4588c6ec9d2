"""Small file systems that a test can fill or freeze. Mounting them needs root."""

import contextlib
import errno
import os
import subprocess


def mount(test_class, directory, size_bytes):
    """Makes the directory an empty ext4 file system, until the tests have ended."""
    image = directory.with_suffix(".ext4")
    with image.open("wb") as file:
        file.truncate(size_bytes)
    directory.mkdir(exist_ok=True)
    subprocess.run(["mkfs.ext4", "-q", "-m", "0", image], check=True)
    subprocess.run(["mount", "-o", "loop", image, directory], check=True)
    test_class.addClassCleanup(subprocess.run, ["umount", directory], check=True)
    (directory / "lost+found").rmdir()


def fill(path):
    with path.open("wb") as file:
        size, step = 0, 2**30
        while step >= 1024:
            try:
                os.posix_fallocate(file.fileno(), size, step)
                size += step
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise
                step //= 2


@contextlib.contextmanager
def full(*directories):
    with contextlib.ExitStack() as stack:
        for directory in directories:
            fill(directory / ".filler")
            stack.callback((directory / ".filler").unlink)
        yield


@contextlib.contextmanager
def frozen(*directories):
    """Every write to their file systems blocks."""
    with contextlib.ExitStack() as stack:
        for directory in directories:
            subprocess.run(["fsfreeze", "--freeze", directory], check=True)
            thaw = ["fsfreeze", "--unfreeze", directory]
            stack.callback(subprocess.run, thaw, check=True)
        yield
