"""Files for the importers, with awkward text in a part of their names and values."""

import csv
import io
import json
import re

import yaml

from tests.registry.importers.corpus import SAMPLES_DIR, read_sample

SHARE = 0.3
SHEET = "sheet.csv"
NAMES = (*sorted(file.name for file in SAMPLES_DIR.iterdir() if file.is_file()), SHEET)
SHEET_COLUMNS = ("Name", "Source", "Target", "Consumer team", "Provider team", "Purpose", "Project", "Topic", "Owner")
STRUCTURE_KEYS = ("openapi", "asyncapi", "swagger", "$ref", "type", "in", "schema", "action", "method", "protocol")
NAMED_MAPPINGS = ("paths", "channels", "operations", "servers", "properties", "headers", "webhooks")
MARKDOWN_VALUE = re.compile(r"(?<=\| )[^|\n]+(?= \|)|(?<=:\*\* ).+|(?<=^# ).+", re.MULTILINE)
DEFINED_NAME = re.compile(r"\b(?:service|rpc|message|type|input|enum|package) (\w+)")


def build_file(name, texts):
    if name == SHEET:
        return build_sheet(texts)
    content = read_sample(name)
    if name.endswith(".md"):
        return change_markdown(content, texts)
    if name.endswith((".yaml", ".json")):
        return json.dumps(change_tree(yaml.safe_load(content), texts), ensure_ascii=False, default=str)
    for defined in sorted(set(DEFINED_NAME.findall(content)) - {"Query", "Mutation", "Subscription"}):
        identifier = re.sub(r"\W", "_", choose_text(texts), flags=re.ASCII)[: 127 - len(defined)]
        content = re.sub(rf"\b{defined}\b", f"{defined[0]}{identifier}{defined}", content)
    return content


def choose_text(texts):
    return texts.list_candidates(texts.random.choice((100, 200, 300, 400)))[0]


def build_sheet(texts):
    sheet = io.StringIO()
    writer = csv.writer(sheet)
    writer.writerow([*SHEET_COLUMNS, "Protocol"])
    for protocol in ("REST", "Kafka", "SFTP", "gRPC", choose_text(texts)):
        max_length = texts.random.choice((100, 200))
        cells = [texts.list_candidates(max_length) for _ in SHEET_COLUMNS]
        # A sheet is refused if a system's name has no letter or digit.
        writer.writerow([*(next(text for text in cell if re.search(r"[^\W_]", text)) for cell in cells), protocol])
    return sheet.getvalue()


def change_markdown(content, texts):
    """The first row of a table, and the label in its first column, say what a value means."""
    lines = content.splitlines()
    for number, (line, next_line) in enumerate(zip(lines, [*lines[1:], ""], strict=True)):
        if not next_line.startswith("|--"):
            lines[number] = MARKDOWN_VALUE.sub(
                lambda cell: choose_text(texts) if "**" not in cell[0] and texts.random.random() < SHARE else cell[0],
                line,
            )
    return "\n".join(lines)


def change_tree(node, texts, key=""):
    if isinstance(node, list):
        return [change_tree(inner, texts, key) for inner in node]
    if isinstance(node, dict):
        changed = {}
        for name, inner in node.items():
            is_renamed = key in NAMED_MAPPINGS and texts.random.random() < SHARE
            new_name = f"{'/' * (key == 'paths')}{choose_text(texts)}" if is_renamed else name
            changed[new_name] = change_tree(inner, texts, name)
        return changed
    if isinstance(node, str) and key not in STRUCTURE_KEYS and (key == "title" or texts.random.random() < SHARE):
        return choose_text(texts)
    return node
