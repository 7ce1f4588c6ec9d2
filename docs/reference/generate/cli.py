"""docs/reference/cli.md, from the --help of both programs."""

import pathlib
import textwrap
from collections.abc import Iterator

from help_text import Command, read_command
from markdown import NOTICE, prose, table

INTRODUCTION = """\
`trireme` is the command-line client, and [`triremed`](#triremed) is the server. This
page has the same text as their `--help` and their man pages. The configuration file
of `triremed` has [its own reference](configuration.md)."""


def section(command: Command) -> Iterator[str]:
    yield f"{'#' * max(len(command.words), 2)} {command.name}"
    yield prose(command.summary).removesuffix(".") + "."
    if command.aliases:
        yield "Also available as " + ", ".join(f"`{a}`" for a in command.aliases) + "."
    yield f"```text\n{command.usage}\n```"
    rows = [
        (f"`{head}`", prose(text))
        for head, text in {**command.arguments, **command.options}.items()
        if head != "-h, --help"
    ]
    if rows:
        yield table(("Argument or option", "Description"), rows)
    if command.children:
        yield table(
            ("Command", "Description"),
            (
                (f"[`{one.words[-1]}`](#{'-'.join(one.words)})", prose(one.summary))
                for one in command.children
            ),
        )
    for is_indented, text in command.note_blocks():
        yield f"```text\n{textwrap.dedent(text)}\n```" if is_indented else prose(text)


def page(binaries: pathlib.Path) -> str:
    blocks = ["# Command-line reference", NOTICE, INTRODUCTION]
    for program in ("trireme", "triremed"):
        for command in read_command(binaries / program).walk():
            blocks += section(command)
    return "\n\n".join(blocks) + "\n"
