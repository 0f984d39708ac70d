"""Updates the documentation page with the results. Each benchmark replaces its own section."""

import re
from pathlib import Path

from server.places import PROJECT

PAGE = PROJECT / "docs" / "reference" / "performance.md"
DETAILS = PROJECT / "bench" / "results.md"


def write(section: str, text: str, page: Path = PAGE) -> None:
    """Replace the text between the section's markers."""
    begin, end = f"<!-- {section} -->", f"<!-- end of {section} -->"
    content = page.read_text(encoding="utf-8") if page.exists() else "# Performance\n"
    if begin not in content:
        content = f"{content.rstrip()}\n\n{begin}\n{end}\n"
    block = f"{begin}\n{text.rstrip()}\n{end}"
    page.write_text(re.sub(f"{begin}.*?{end}", lambda _: block, content, flags=re.DOTALL), encoding="utf-8")


def name_misses(ratios: dict[str, float], goal: float) -> str:
    names = [name for name, ratio in ratios.items() if round(ratio, 2) > goal]
    if not names:
        return f"All meet the goal of {goal}."
    return f"The goal of {goal} is missed by: {'; '.join(names)}."
