"""Every single change to a record, found by reflection. Run it with a release's code to record its verdicts."""

import json
import lzma
from copy import deepcopy
from pathlib import Path

from registry.design.diff import judge_records
from registry.design.record import documents
from tests.record_fields import build_full_document, list_cases

RECORDING = Path(__file__).with_name("0.9.0.json.xz")
CONTRACT = "contracts.0"
OPERATION = f"{CONTRACT}.operations.0"
COLUMN = f"{CONTRACT}.definition.columns.0"
FILE = {f"{CONTRACT}.protocol": "file", f"{COLUMN}.filler": None}
KINDS_OF_RECORD = {
    "webhook": {},
    "rest": {f"{OPERATION}.webhook": None, "events.0.avro_schema": None, "events.0.proto_schema": None},
    "soap": {f"{CONTRACT}.protocol": "soap", f"{OPERATION}.request_schema": None},
    "csv": FILE | {f"{COLUMN}.start": None, f"{COLUMN}.length": None},
    "layout": FILE | {f"{CONTRACT}.definition.file_format": "fixed_width"},
}


def find(document, address):
    for step in filter(None, address.split(".")):
        document = document[int(step) if step.isdigit() else step]
    return document


def edit(document, contents):
    document = deepcopy(document)
    for address, content in contents.items():
        parent, _, name = address.rpartition(".")
        find(document, parent)[name] = content
    return document


def iter_changes(kind_of_record):
    """Yield the name of each change, and the documents before and after it."""
    full = edit(build_full_document(), KINDS_OF_RECORD[kind_of_record])
    cases = list_cases()
    for case in cases:
        empty, old, new = (edit(full, {case.address: content}) for content in (None, case.old, case.new))
        yield f"added {case.address}", empty, old
        yield f"changed {case.address}", old, new
        yield f"removed {case.address}", old, empty
    other = edit(full, {case.address: case.new for case in cases if find(full, case.address) is not None})
    for address in sorted({case.address.rpartition(".0.")[0] for case in cases} - {""}):
        rows = find(full, address) + find(other, address)
        empty, both, swapped = (edit(full, {address: content}) for content in (None, rows, rows[::-1]))
        yield f"first {address}", empty, full
        yield f"added {address}", full, both
        yield f"removed {address}", both, full
        yield f"moved {address}", both, swapped


def judge_all(kind_of_record):
    verdicts = {}
    for name, before, after in iter_changes(kind_of_record):
        verdict = judge_records(documents.parse(before), documents.parse(after), compares_base_urls=True)
        # Up to 0.10.0, pipelines and reviews got the same verdict.
        if hasattr(verdict, "for_pipelines"):
            verdict = verdict.for_pipelines()
        verdicts[name] = [verdict.name, *map(str, verdict.effects)]
    return verdicts


if __name__ == "__main__":
    RECORDING.write_bytes(lzma.compress(json.dumps({kind: judge_all(kind) for kind in KINDS_OF_RECORD}).encode()))
