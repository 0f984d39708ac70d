"""Hides the text of comments from the readers, so that it is never a value, and finds the comments of Word."""

import re
from collections.abc import Sequence

MARK = "<!---->"
APPENDIX = "## Footnotes and comments"
LABEL = re.compile(r"\\?\[((?:comment|footnote|endnote) \d+)\]")
_COMMENT = re.compile(
    r"(?P<code>^ {0,3}(?P<fence>`{3,}+|~{3,}+).*?(?:^ {0,3}(?P=fence)|\Z)|(?<!\\)`[^`\n]*`)"
    rf"|(?<=^{APPENDIX}\n).*?(?=^## |\Z)"
    r"|^[ \t]*+(?:\\?<!--.*?(?:--\\?>|\Z)|/\\?\*(?:(?!/\\?\*).)*?\*/ *$)|(?<!\\)<!--(?:(?!<!--).)*?-->",
    re.MULTILINE | re.DOTALL,
)


def mask_comments(text: str) -> str:
    """Return the text without the words of its comments, and with the same line numbers.

    Each line of a comment becomes MARK. A row keeps a `|`, so that its table goes on.
    """

    def mask_line(line: re.Match[str]) -> str:
        return f"{MARK} |" if line[0].lstrip("<!- ").startswith("|") else MARK

    return _COMMENT.sub(lambda match: match["code"] or re.sub(r"\S.*", mask_line, match[0]), text)


def locate_comments(lines: Sequence[str]) -> dict[int, list[int]]:
    """Return the lines of Word's comments and footnotes, by the first line that refers to them."""
    start = lines.index(APPENDIX) + 1 if APPENDIX in lines else 0
    anchors: dict[str, int] = {}
    for line in range(start, 0, -1):
        anchors |= dict.fromkeys(LABEL.findall(lines[line - 1]), line)
    comments: dict[int, list[int]] = {}
    anchor = None
    for line, text in enumerate(lines[start:], start + 1):
        if text.startswith("## "):
            break
        if label := LABEL.match(text):
            anchor = anchors.get(label[1])
        if anchor and text.strip():
            comments.setdefault(anchor, []).append(line)
    return comments
