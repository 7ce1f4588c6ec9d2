"""Checks the links and commands of all pages, including those that no test runs."""

import functools
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from code_blocks import code_blocks, without_code_blocks

SOURCE = pathlib.Path(__file__).resolve().parents[2]
BINARIES = pathlib.Path(os.environ.get("TRIREME_BIN", "build/bin")).resolve()
sys.path.insert(0, str(SOURCE / "docs/reference/generate"))

import man_pages  # noqa: E402
from help_text import read_command  # noqa: E402

PAGES = [
    *SOURCE.glob("*.md"),
    *(
        page
        for top in ("docs", "client", "tests")
        for page in SOURCE.glob(f"{top}/**/*.md")
    ),
]


@functools.cache
def anchors(page):
    headings = re.findall(r"^#+ (.*)", without_code_blocks(page.read_text()), re.M)
    found = set()
    for heading in headings:
        anchor = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
        names = (anchor, *(f"{anchor}-{n}" for n in range(1, len(headings) + 1)))
        found.add(next(name for name in names if name not in found))
    return found


def exists(directory, link, page=None):
    path, _, anchor = link.partition("#")
    target = (directory / path).resolve() if path else page
    return target.exists() and (not anchor or anchor in anchors(target))


def shell_lines(page):
    """The lines of its shell blocks and its inline code, without quoted text."""
    text = page.read_text()
    blocks = [one.code for one in code_blocks(text) if one.language in ("sh", "text")]
    inline = re.findall(r"`([^`]+)`", without_code_blocks(text))
    for code in (*blocks, *(" ".join(one.split()) for one in inline)):
        code = re.sub(r"\\\n", " ", code)
        yield from re.sub(r"""'[^'\n]*'|"[^"$\n]*"|#.*""", "''", code).splitlines()


def calls_of(program, page):
    """The words that follow `program`, wherever the page runs it."""
    start = rf"(?:^|[|;&(] *|sudo (?:-u \S+ )?|timeout \S+ |build/bin/){program} "
    for line in shell_lines(page):
        for call in re.findall(start + r"([^|;&<>()]*)", line.strip()):
            yield re.split(r" --(?: |$)", call)[0].split()


def flags_of(command):
    """Maps each flag to whether it takes a value."""
    return {
        flag: not head.split()[-1].startswith("-")
        for head in command.options
        for flag in re.findall(r"(?:^| )(--?[\w-]+)", head)
    }


def unknown_word(command, words):
    flags = flags_of(command)
    words = iter(words)
    for word in words:
        if word.startswith("--"):
            flag = word.partition("=")[0]
            if flag not in flags:
                return flag
            if flags[flag] and flag == word:
                next(words, None)
        elif command.children and re.fullmatch(r"[a-z-]+", word):
            named = [c for c in command.children if word in (c.words[-1], *c.aliases)]
            if not named:
                return word
            command = named[0]
            flags |= flags_of(command)
    return None


class PagesTest(unittest.TestCase):
    maxDiff = None

    def test_links_lead_to_files_and_headings(self):
        broken = [
            f"{page.relative_to(SOURCE)}: {link}"
            for page in PAGES
            for link in re.findall(
                r"\]\((\S+?)\)", without_code_blocks(page.read_text())
            )
            if "://" not in link and not exists(page.parent, link, page)
        ]
        self.assertEqual(broken, [])

    def test_pages_that_programs_and_scripts_cite_exist(self):
        pattern = r"\bdocs/[a-z/-]+\.md(#[a-z0-9-]+)?"
        directories = "client deploy proto replication server storage tests".split()
        cited = subprocess.check_output(
            ["grep", "-rhoIE", pattern, "quickstart", "test", *directories],
            cwd=SOURCE,
            text=True,
        )
        self.assertEqual(
            {one for one in cited.split() if not exists(SOURCE, one)}, set()
        )

    def test_every_page_of_the_manual_is_in_the_contents(self):
        contents = (SOURCE / "docs/README.md").read_text()
        pages = [
            page.relative_to(SOURCE / "docs") for page in SOURCE.glob("docs/*/*.md")
        ]
        self.assertEqual([one for one in pages if f"({one})" not in contents], [])

    def test_the_library_versions_are_the_pinned_ones(self):
        pins = (SOURCE / "deploy/pinned/packages.txt").read_text().lower()
        page = (SOURCE / "docs/operate/threat-model.md").read_text().lower()
        rows = re.findall(r"^\| (\w+) \| ([\d.]+) \|", page, re.M)
        self.assertGreater(len(rows), 5)
        for name, version in rows:
            self.assertRegex(pins, rf"{name}={re.escape(version)}[=\n]")

    def test_every_aws_example_names_the_endpoint(self):
        calls = [
            (page.name, words)
            for page in PAGES
            for words in calls_of("aws", page)
            if len(words) > 1
        ]
        self.assertTrue(calls)
        self.assertEqual([one for one in calls if "--endpoint-url" not in one[1]], [])

    def test_commands_and_flags_exist(self):
        unknown = []
        for program in ("trireme", "triremed"):
            top = read_command(BINARIES / program)
            self.assertEqual(unknown_word(top, ["--no-such-flag"]), "--no-such-flag")
            for page in PAGES:
                for words in calls_of(program, page):
                    if word := unknown_word(top, words):
                        unknown.append(f"{page.name}: {word} in {' '.join(words)}")
        self.assertEqual(unknown, [])

    def test_help_fits_a_terminal_and_has_examples(self):
        for program in ("trireme", "triremed"):
            for command in read_command(BINARIES / program).walk():
                with self.subTest(command.name):
                    lines = command.notes.splitlines()
                    self.assertEqual([one for one in lines if len(one) > 80], [])
                    self.assertNotIn(
                        "", {**command.arguments, **command.options}.values()
                    )
                    if command.arguments:
                        self.assertIn("Example", command.notes)

    def test_man_pages_cover_subcommands_and_options(self):
        with tempfile.TemporaryDirectory() as directory:
            man_pages.main(BINARIES, pathlib.Path(directory))
            text = subprocess.check_output(
                ["zcat", "trireme-stream.1.gz", "triremed.1.gz"],
                cwd=directory,
                text=True,
            ).replace(r"\-", "-")
        for expected in ("trireme stream create", "--shards", "--check-config"):
            self.assertIn(expected, text)


if __name__ == "__main__":
    unittest.main()
