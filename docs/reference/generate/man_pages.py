"""Writes the man pages, from the --help of both programs.

Usage: man_pages.py BINARY_DIRECTORY OUTPUT_DIRECTORY
"""

import gzip
import pathlib
import subprocess
import sys
import textwrap
from collections.abc import Iterator

from help_text import Command, read_command

ESCAPES = str.maketrans({"\\": r"\e", "-": r"\-", "'": r"\(aq", "`": r"\(ga"})


def roff(text: str) -> str:
    """Text whose lines roff cannot take for requests."""
    return "\n".join(r"\&" + line.translate(ESCAPES) for line in text.splitlines())


def rows(descriptions: dict[str, str]) -> Iterator[str]:
    for head, text in descriptions.items():
        yield from (".TP", rf"\fB{roff(head)}\fR", roff(text))


def body(command: Command) -> Iterator[str]:
    yield from (".PP", roff(command.summary.removesuffix(".") + "."))
    if command.aliases:
        yield roff(f"Also available as {', '.join(command.aliases)}.")
    yield from rows({**command.arguments, **command.options})
    for is_indented, text in command.note_blocks():
        if is_indented:
            yield from (".IP", ".EX", roff(textwrap.dedent(text)), ".EE")
        else:
            yield from (".PP", roff(text))


def man_page(command: Command, version: str) -> Iterator[str]:
    """A top-level command's page also covers its subcommands."""
    title = "-".join(command.words)
    yield f'.TH {title.upper()} 1 "" "Trireme {version}" "Trireme Manual"'
    yield from (".ad l", ".nh", ".SH NAME")
    yield rf"{title.translate(ESCAPES)} \- {command.summary.translate(ESCAPES)}"
    yield from (".SH SYNOPSIS", roff(command.usage), ".SH DESCRIPTION")
    yield from body(command)
    if command.children:
        yield ".SH COMMANDS"
    if len(command.words) == 1:
        yield from rows(
            {f"{'-'.join(one.words)}(1)": one.summary for one in command.children}
        )
    else:
        for child in list(command.walk())[1:]:
            yield from (".SS", roff(child.usage), *body(child))
    others = [f"{name}(1)" for name in ("trireme", "triremed") if name != title]
    yield from (".SH SEE ALSO", ", ".join(others))


def main(binaries: pathlib.Path, output: pathlib.Path) -> None:
    output.mkdir(parents=True, exist_ok=True)
    for program in (binaries / "trireme", binaries / "triremed"):
        version = subprocess.check_output([program, "--version"], text=True).strip()
        top = read_command(program)
        for command in (top, *top.children):
            text = "\n".join(man_page(command, version)) + "\n"
            path = output / f"{'-'.join(command.words)}.1.gz"
            path.write_bytes(gzip.compress(text.encode(), mtime=0))


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]))
