"""Names the parts of a bundle in which text was withheld, so that its check excuses only those."""

import json
from typing import Any


def compare(originals: dict[str, bytes], files: dict[str, bytes]) -> dict[str, Any]:
    old_record, record = (json.loads(bundle["record.json"]) for bundle in (originals, files))
    old_review, review = (json.loads(bundle["review.json"]) for bundle in (originals, files))
    events = []
    for old_line, line in zip(originals["trail.jsonl"].splitlines(), files["trail.jsonl"].splitlines(), strict=False):
        if old_line != line:
            events.append(int(json.loads(line)["sequence"]))
    signatures = []
    for old_sign_off, sign_off in zip(old_review["sign_offs"], review["sign_offs"], strict=False):
        if old_sign_off["statement"] != sign_off["statement"]:
            signatures.append(sign_off["signature"])
    return {
        "files": sorted(name for name, content in files.items() if originals.get(name) != content),
        "sections": sorted(name for name in record if record[name] != old_record.get(name)),
        "attachments": sorted(_list_attachment_hashes(originals) - _list_attachment_hashes(files)),
        "signatures": signatures,
        "events": events,
    }


def _list_attachment_hashes(files: dict[str, bytes]) -> set[str]:
    return {name.split("/")[1] for name in files if name.startswith("attachments/")}
