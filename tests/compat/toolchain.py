"""The tools that tests/compat/grpc/install has installed."""

import os
import pathlib
import subprocess
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]
PROTOS = TOP / "proto"
PUBLIC_PROTOS = sorted(PROTOS.glob("trireme/v1/*.proto"))
TOOLS = pathlib.Path(os.environ.get("GRPC_TOOLS", "build/compat/grpc")).resolve()


def run(*words, cwd=None, environment=os.environ, **variables):
    """Returns the command's output, and fails with it if the command fails."""
    done = subprocess.run(
        words,
        cwd=cwd,
        env={**environment, **variables},
        text=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        check=False,
    )
    assert done.returncode == 0, f"{words[0]} failed:\n{done.stdout}"
    return done.stdout


def python_path(stubs):
    return f"{stubs}:{TOOLS / 'python'}"


def generate_python(stubs, protos):
    run(
        *(sys.executable, "-m", "grpc_tools.protoc", "-I", PROTOS),
        *(f"--python_out={stubs}", f"--grpc_python_out={stubs}"),
        *protos,
        PYTHONPATH=str(TOOLS / "python"),
    )
