"""The values of an imported file that services will follow.

A line of a design document may restrict the values near it, such as to one environment. Those values then need a tick.
`word_lines` are the numbers of such lines.
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field

from console.importing.setting_texts import describe_setting
from registry.design.record.operation_policies import guards_unlisted_write
from registry.document.blocks.listing import build_tree
from registry.importers.base import SettingBlock
from registry.importing.plans import ImportPlan

_SERVED = re.compile(
    r"contracts\.\*\.(idempotent|retries_only_queries|idempotency_header|base_urls\.\*\.url|errors\.\*\.action"
    r"|policy\..*(?<!operation)(?<!environment))"
    r"|topics\.\*\.(broker|kind|key|dead_letter|retry\..*)|ordering\.\*\.(guarantee|scope)|deduplication\.window"
    r"|monitoring\.tracing\.(headers|sampling\.\*\.percent)"
)


@dataclass(frozen=True, slots=True)
class Row:
    text: str
    """The values that were read. Empty for a row that only quotes the text around them."""
    quotation: str
    line: int = 0
    heading: str = ""
    """The heading that the row comes from. Empty if that is the title of its group."""


@dataclass(slots=True, kw_only=True)
class Group:
    """Values that the same surrounding text may restrict. The user accepts or declines them together."""

    title: str
    rows: list[Row] = field(default_factory=list)
    needs_ticks: bool = False
    is_ticked: bool = False
    quoted_under: list[str] = field(default_factory=list)
    """The titles of earlier groups that already quote text which also applies to this group."""

    @property
    def lines(self) -> list[int]:
        return [row.line for row in self.rows if row.text]


def list_groups(preview: ImportPlan) -> list[Group]:
    if preview.parsed.format == "markdown":
        return list(_group_by_words(preview.parsed.setting_blocks, preview.answers.ticked_lines))
    return list(_group_by_block(preview))


def _group_by_words(blocks: Collection[SettingBlock], ticked_lines: Collection[int]) -> Iterator[Group]:
    """Group settings by the text around them. Groups that need a decision come first, then those of policies."""
    by_words = defaultdict(list)
    for block in blocks:
        by_words[block.word_lines].append(block)
    plain_blocks = sorted(by_words.pop((), []), key=lambda block: not block.is_policy)
    titles_by_line: dict[int, str] = {}
    for first, *others in (*by_words.values(), *([block] for block in plain_blocks)):
        group = Group(title=first.title, needs_ticks=first.needs_ticks)
        quoted_under = (titles_by_line[line] for line in first.word_lines if line in titles_by_line)
        group.quoted_under = list(dict.fromkeys(quoted_under))
        for setting in first.rows:
            if setting.values or setting.line not in titles_by_line:
                group.rows.append(Row(describe_setting(setting), setting.quotation, setting.line))
                titles_by_line[setting.line] = first.title
        for block in others:
            group.rows += [Row(describe_setting(own), own.quotation, own.line, block.title) for own in block.settings]
        group.is_ticked = all(line in ticked_lines for line in group.lines)
        yield group


def _group_by_block(preview: ImportPlan) -> Iterator[Group]:
    """Group the values of an API description or a record, which has no surrounding text, with their sources."""
    sources = {note.target_pointer: note.text for note in preview.parsed.understood}
    groups: dict[str, Group] = {}
    for block in build_tree(preview.imported).walk_blocks():
        # There may be hundreds of these, with one value each.
        outer = block.parent if block.parent and block.pattern == "contracts.*.policy.operations.*" else block
        if outer is not block and block.contract and guards_unlisted_write(block.contract.stored, block.stored):
            row = Row(f"{block.stored.path}: unlisted writes are never retried", "")
            groups.setdefault(outer.address, Group(title=outer.block_path)).rows.append(row)
            continue
        for node in () if block.block.folds_in_long_list else block.walk_block():
            is_asked = bool(preview.urls) and node.spec.name == "url"
            if node.is_value and node.stored not in (None, ()) and _SERVED.fullmatch(node.pattern) and not is_asked:
                label = node.label_in_block if outer is block else f"{block.short_title}, {node.label}"
                row = Row(
                    f"{label.replace(': ', ', ')}: {node.spec.format_value(node.stored)}", sources.get(node.pointer, "")
                )
                groups.setdefault(outer.address, Group(title=outer.block_path)).rows.append(row)
    yield from groups.values()
