"""The fenced code blocks of a Markdown page."""

import dataclasses
import re
import textwrap

FENCE = re.compile(
    r"(?P<skip><!-- not run: .+ -->\n)?"
    r"^(?P<indent> *)```(?P<language>\w*)\n(?P<code>(?s:.*?))^(?P=indent)```$",
    re.M,
)


@dataclasses.dataclass
class CodeBlock:
    line: int
    language: str
    code: str
    is_run: bool


def code_blocks(text):
    return [
        CodeBlock(
            line=text.count("\n", 0, match.start("code")) + 1,
            language=match["language"],
            code=textwrap.dedent(match["code"]),
            is_run=match["language"] == "sh" and not match["skip"],
        )
        for match in FENCE.finditer(text)
    ]


def without_code_blocks(text):
    return FENCE.sub("", text)
