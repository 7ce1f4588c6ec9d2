"""The releases in tests/releases.txt, and the format level of this tree."""

import pathlib
import re

TOP = pathlib.Path(__file__).resolve().parents[2]


def format_levels() -> dict[str, int]:
    """Maps each release to its format level, oldest first."""
    lines = (TOP / "tests/releases.txt").read_text().splitlines()
    rows = (line.split() for line in lines if not line.startswith("#"))
    return {release: int(level) for release, _, level in rows}


def current_format_level() -> int:
    header = (TOP / "storage/catalog/account_settings.h").read_text()
    return int(re.findall(r" kFormatLevel = (\d+);", header)[0])
