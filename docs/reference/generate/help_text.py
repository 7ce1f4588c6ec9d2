"""Reads the commands from a --help (proto/common/text/help_formatter.h)."""

import dataclasses
import pathlib
import re
import subprocess
from collections.abc import Iterator

SECTION = re.compile(r"^(Arguments|Options|Subcommands):\n((?:  .*\n)+)\n", re.M)
# Two spaces or a line break separate a row's head from its description.
ROW = re.compile(r"^  (\S+(?: \S+)*)(.*(?:\n   .*)*)", re.M)
ALIASES = re.compile(r" \[alias: ([^]]*)\]$")


@dataclasses.dataclass
class Command:
    words: list[str]  # Such as ["trireme", "stream", "create"].
    aliases: list[str]
    summary: str
    usage: str
    arguments: dict[str, str]
    options: dict[str, str]
    notes: str  # What follows the options, such as examples.
    children: list["Command"]

    @property
    def name(self) -> str:
        return " ".join(self.words)

    def walk(self) -> Iterator["Command"]:
        yield self
        for child in self.children:
            yield from child.walk()

    def note_blocks(self) -> Iterator[tuple[bool, str]]:
        """The notes as paragraphs (False) and indented blocks (True)."""
        for match in re.finditer(r"((?:^ .*\n)+)|(?:^\S.*\n)+", self.notes, re.M):
            yield match[1] is not None, match[0].rstrip("\n")


def read_command(program: pathlib.Path, *words: str) -> Command:
    text = subprocess.check_output([program, *words, "--help"], text=True)
    summary, _, rest = text.partition("\n\nUsage: ")
    usage, _, rest = rest.partition("\n")
    sections = {
        title: {head: " ".join(body.split()) for head, body in ROW.findall(rows)}
        for title, rows in SECTION.findall(rest)
    }
    children = []
    for word, description in sections.get("Subcommands", {}).items():
        children.append(read_command(program, *words, word))
        if aliases := ALIASES.search(description):
            children[-1].aliases = aliases[1].split(", ")
    return Command(
        words=[program.name, *words],
        aliases=[],
        summary=" ".join(summary.split()),
        usage=usage,
        arguments=sections.get("Arguments", {}),
        options=sections["Options"],
        notes=SECTION.sub("", rest).lstrip("\n"),
        children=children,
    )
