"""The judge writes seeded lines with the new layout, and reads them with the old one, using Python's `struct`."""

import copy
import random
import string
import struct
from collections import Counter

import pytest

from registry.design.diff.verdicts import judge_records
from registry.design.record import documents
from tests.layouts import generate_layout
from tests.overviews.transfers import build_contract
from tests.registry.design.diff.changed_fields import is_wording_change

EDITS = ("resize", "insert", "append", "remove", "swap", "use filler", "split filler", "blank", "retype", "describe")
PLACED = [{"name": "Date", "type": "N", "start": 1, "length": 8}]
UNPLACED = [{"name": "Date"}]


def build_record(columns, note=None, **definition):
    contract = build_contract("file", "billing", "bank", written_by="consumer")
    contract["definition"] |= {"columns": columns, **definition}
    return documents.parse({"contracts": [contract], "notes": [{"title": "Header", "text": note}] if note else []})


def edit_line(fields, rng):
    index = rng.randrange(len(fields))
    field = fields[index]
    new_field = field | {"name": f"New {rng.random()}", "filler": None}
    fillers = [other for other in fields if other.get("filler") and other["length"] > 1]
    match edit := rng.choice(EDITS):
        case "resize":
            field["length"] = rng.randint(1, 12)
        case "insert" | "append":
            fields.insert(index if edit == "insert" else len(fields), new_field)
        case "remove":
            del fields[index]
        case "swap":
            fields[index], fields[index - 1] = fields[index - 1], field
        case "use filler" | "split filler" if fillers:
            filler = rng.choice(fillers)
            filler["length"] -= 1
            fields.insert(fields.index(filler), (new_field if edit == "use filler" else filler) | {"length": 1})
        case "blank":
            field.update(name="Reserved", filler=True)
        case "retype":
            field["type"] = "AN"
        case _:
            field["description"] = "Explained"
    start = 1
    for other in fields:
        other["start"], start = start, start + other["length"]


def read_with_old_layout(old_fields, new_fields, rng):
    """A line of another length is read by some readers, and refused by others."""
    reader = struct.Struct("".join(f"{field['length']}{'x' if field.get('filler') else 's'}" for field in old_fields))
    read_fields = [field for field in old_fields if not field.get("filler")]
    for _ in range(20):
        texts, line = {}, b""
        for field in new_fields:
            alphabet = " " if field.get("filler") else {"N": string.digits, "AN": string.ascii_letters}[field["type"]]
            texts[field["name"]] = "".join(rng.choices(alphabet, k=field["length"])).encode()
            line += texts[field["name"]]
        for field, text in zip(read_fields, reader.unpack_from(line.ljust(reader.size)), strict=True):
            if text != texts.get(field["name"]) or (field["type"] == "N" and not text.isdigit()):
                return "breaking"
    # A description can state a unit, which no reading of bytes shows.
    descriptions = {field["name"]: field.get("description") for field in new_fields}
    if any(descriptions[field["name"]] != field.get("description") for field in read_fields):
        return "not_compared"
    return "harmless" if len(line) == reader.size else "not_compared"


@pytest.mark.long("review")
def test_the_verdict_is_what_happens_to_a_reader():
    outcomes: Counter[tuple[str, str]] = Counter()
    for seed in range(400):
        rng = random.Random(seed)
        columns = generate_layout(rng)
        record_type = rng.choice(columns)["record_type"]
        old_fields = [column for column in columns if column["record_type"] == record_type]
        new_fields = copy.deepcopy(old_fields)
        for _ in range(rng.randint(1, 2)):
            edit_line(new_fields, rng)
        new_columns = [column for column in columns if column not in old_fields] + new_fields
        verdict = judge_records(build_record(columns), build_record(new_columns))
        outcomes[read_with_old_layout(old_fields, new_fields, rng), verdict.name] += 1
    assert {pair: count for pair, count in outcomes.items() if pair[0] != pair[1]} == {}
    assert len(outcomes) == 3
    assert min(outcomes.values()) > 30


@pytest.mark.parametrize(
    ("written_by", "reader"),
    [("consumer", "Its reader, bank,"), ("provider", "Its reader, billing,"), (None, "Its reader")],
)
def test_the_verdict_names_the_reader(written_by, reader):
    before = build_record(PLACED, written_by=written_by)
    verdict = judge_records(before, build_record([PLACED[0] | {"length": 6}], written_by=written_by))
    [sentence] = verdict.breaking
    assert f"Date has the length 6 instead of 8. {reader} can misread the file." in sentence
    assert ("changed", "contracts[billing-bank].definition.columns[Date].length") in verdict.by_change


@pytest.mark.parametrize(
    ("before", "after", "verdict"),
    [
        (UNPLACED, PLACED, "not_compared"),
        (PLACED, UNPLACED, "not_compared"),
        ([], PLACED, "not_compared"),
        (PLACED, [PLACED[0] | {"start": 2}, {"name": "Rest"}], "breaking"),
        (PLACED, [PLACED[0] | {"record_type": "Detail"}], "not_compared"),
        (PLACED, [*PLACED, PLACED[0] | {"record_type": "Trailer"}], "not_compared"),
        ([*PLACED, PLACED[0] | {"record_type": "Trailer"}], PLACED, "breaking"),
        (PLACED, [*PLACED, {"name": "Flag", "start": 8, "length": 1}], "breaking"),
        (PLACED, [*PLACED, {"name": "Filler", "start": 8, "length": 1}], "breaking"),
        (
            [PLACED[0] | {"description": "Value: YYMMDD"}],
            [PLACED[0] | {"description": "Value: DDMMYY"}],
            "not_compared",
        ),
        ([PLACED[0] | {"type": None}], [PLACED[0] | {"type": None, "description": "DDMMYY"}], "not_compared"),
        ([PLACED[0] | {"required": True}], PLACED, "not_compared"),
    ],
)
def test_what_positions_alone_do_not_decide(before, after, verdict):
    assert judge_records(build_record(before), build_record(after)).name == verdict


@pytest.mark.parametrize(
    ("file_format", "columns", "may_hold_layout"),
    [("fixed_width", UNPLACED, True), ("csv", [], True), ("fixed_width", PLACED, False), ("csv", UNPLACED, False)],
)
def test_text_that_may_hold_the_layout_is_no_wording(file_format, columns, may_hold_layout):
    before = build_record(columns, "Date has 8 digits", file_format=file_format)
    edits = [(columns, "Date has 6 digits")]
    edits += [([column | {"description": "6 digits"}], "Date has 8 digits") for column in columns]
    for new_columns, note in edits:
        after = build_record(new_columns, note, file_format=file_format)
        may_matter = may_hold_layout or new_columns != columns
        assert is_wording_change(before, after) != may_matter
        assert judge_records(before, after).name == ("not_compared" if may_matter else "harmless")


def test_a_table_of_positions_beside_a_layout_is_no_wording():
    before, after = (build_record(PLACED, f"| Name | Position |\n|-|-|\n| Date | 1-{end} |") for end in (8, 6))
    assert not is_wording_change(before, after)


@pytest.mark.parametrize("name", ["deadline", "encryption", "completeness", "acknowledgement"])
def test_changed_terms_of_delivery_are_not_compared(name):
    before, after = (build_record(PLACED, **{name: text}) for text in ("04:00 UTC", "06:00 UTC"))
    assert judge_records(before, after).name == "not_compared"
