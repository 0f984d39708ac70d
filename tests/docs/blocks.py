"""The fenced blocks of the manual, the README and the upgrade steps, and the commands in them."""

import re
import shlex
from dataclasses import dataclass

from markdown_it import MarkdownIt

from server.places import PROJECT

OPERATORS = "();|&<>\n"


@dataclass(frozen=True)
class Block:
    page: str
    line: int
    language: str
    text: str

    def __str__(self):
        return f"{self.page}:{self.line}"

    @property
    def is_settings(self):
        return self.language in ("ini", "sh") and bool(re.match(r"[A-Z_]+=\S*$|OIDC_GROUPS=", self.text, re.MULTILINE))

    @property
    def is_shell(self):
        return (self.language == "sh" and not self.is_settings) or self.text.startswith("$ ")

    @property
    def script(self):
        """The commands, without the prompts and the output of a session."""
        if not self.text.startswith("$ "):
            return self.text
        return "\n".join(re.findall(r"^\$ ((?:'[^']*'|\\\n|.)*)", self.text, re.MULTILINE)) + "\n"


def read_pages():
    for path in (PROJECT / "README.md", PROJECT / "UPGRADING.md", *sorted((PROJECT / "docs").rglob("*.md"))):
        if path.parent.name == "development":
            continue
        page = path.relative_to(PROJECT).as_posix().removeprefix("docs/")
        yield page, MarkdownIt("js-default").parse(path.read_text("utf-8"))


PAGES = list(read_pages())
BLOCKS = [
    Block(page, token.map[0] + 1, token.info, token.content)
    for page, tokens in PAGES
    for token in tokens
    if token.type in ("fence", "code_block")
]


def find_block(page, words=""):
    [block] = [block for block in BLOCKS if block.page == page and words in block.text]
    return block


def split_commands(script):
    """Return the words of each simple command, without variables in front and without redirections."""
    script = re.sub(r"(?:^|\s)#[ !].*", "", script.replace("\\\n", " "), flags=re.MULTILINE)
    lexer = shlex.shlex(re.sub(r"\$\([^()]*\)", "output", script), posix=True, punctuation_chars=OPERATORS)
    lexer.whitespace, lexer.whitespace_split, lexer.commenters = " ", True, ""
    commands: list[list[str]] = [[]]
    for word in lexer:
        if word in ("<", ">", ">>", "<<"):
            next(lexer)
        elif word and not word.strip(OPERATORS):
            commands.append([])
        elif commands[-1] or not re.match(r"[A-Z_]+=", word):
            commands[-1].append(re.sub("^~/", "/home/ada/", word))
    return [command for command in commands if command]
