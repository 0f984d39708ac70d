"""Finds the selected option of several: the one in bold, with a ticked box, or the only one not struck through."""

import itertools
import re

_TICKED = r"\\?\[[xX✓✔]\\?\]|[☒☑✓✔✅◉●■]"
_EMPTY = r"\\?\[ ?\\?\]|[☐□◯○]"
_BOX = re.compile(rf"({_TICKED})|(?:{_EMPTY})")
_BOLD = re.compile(r"(\*\*|__).+\1")
_STRUCK = re.compile(r"~~.+~~")


def find_selected(raw: str) -> str:
    """Return the selected option as written, or all of them separated by `|` if the selection is not clear."""
    options = _split_options(raw)
    if len(options) < 2 and not _BOX.match(raw):
        return raw
    boxes = [_BOX.search(option) for option in options]
    remaining = [option for option in options if not _STRUCK.fullmatch(option)]
    for marked in (
        [_BOX.sub("", option).strip() for option, box in zip(options, boxes, strict=True) if box and box[1]],
        [option for option in remaining if _BOLD.match(option)],
        remaining if len(remaining) < len(options) else [],
    ):
        if len(marked) == 1:
            return marked[0].replace("**", "")
    return " | ".join([*options, ""])


def remove_box(text: str) -> str:
    return re.sub(rf"^(?:{_BOX.pattern})\s+", "", text)


def _split_options(raw: str) -> list[str]:
    """Split options at `|`, at line breaks, or at their checkboxes."""
    parts = [re.sub(r"^[-*•]\s+", "", part.strip()) for part in re.split(r"\s\|\s|\n", raw)]
    starts = [match.start() for match in _BOX.finditer(raw)]
    if len(parts) > 1 or not starts or raw[: starts[0]].strip():
        return [part for part in parts if part]
    return [raw[start:end].strip(" ,;/|") for start, end in itertools.pairwise([*starts, len(raw)])]
