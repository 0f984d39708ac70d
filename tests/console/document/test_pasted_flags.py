"""A pasted yes or no is never inverted. The judge is what the sheet's author meant."""

import random

import pytest

from registry.design.fields.specs import get_column_specs, get_specs
from registry.design.record import DesignRecord, addresses, documents
from registry.document.pasted.layout_headings import LAYOUT
from registry.document.pasted.layouts import parse_layout
from registry.document.pasted.tables import read_table
from tests.console.browsing import read_fragment_form, sign_in
from tests.console.document.blocks import Window, load_revision, load_root, parse, store

pytestmark = pytest.mark.usefixtures("draft")
PARAMETERS = "contracts.0.operations.0.parameters"
HEADINGS: dict[str, dict[str, tuple[str, ...]]] = {
    "required": {
        "Required": ("Required", "Not null", "Mandatory (Y/N)", "Pflicht", "必須", "Usage", "Optional (Y = no)"),
        "May be empty": (
            *("May be empty", "IS_NULLABLE", "Optional?", "Leer erlaubt", "Facultatif", "Может быть пустым", "省略可"),
            *("Usage (Y = optional)", "Required (Y = leer erlaubt)", "Required/Optional", "Optionality", "Usage"),
        ),
    },
    "filler": {"Filler": ("Filler", "Füllfeld"), "In use": ("Belegt", "Used", "Filler (x = belegt)")},
    "idempotent": {"Idempotent": ("Idempotent", "Répétable"), "Not idempotent": ("Unsafe", "Idempotent (1 = nein)")},
}
"""What authors write above a column, by the field and by the choice that they would make in the dialog."""
SPELLINGS = (("Y", "N"), ("yes", "no"), ("TRUE", "FALSE"), ("1", "0"), ("x", "no"), ("✓", "No"))


def list_flags(part=DesignRecord, prefix=""):
    """Yield the address of each table with a column of yes and no, and the name of that column."""
    for spec in get_specs(part):
        columns = get_column_specs(spec.inner) if spec.kind == "items" else ()
        if all(column.is_short for column in columns):
            yield from ((prefix + spec.name, column.name) for column in columns if column.kind == "yesno")
        if spec.part:
            yield from list_flags(spec.part, f"{prefix}{spec.name}.{'0.' if spec.kind == 'items' else ''}")


def store_rows(person, address, rows):
    record = addresses.replace(load_revision().record, address, addresses.parse_at(address, rows))
    store(documents.dump(record), person)


def answer(outcome, *labels):
    """Choose by label, but only where the dialog has chosen nothing: a hurried author trusts it."""
    dialog = parse(outcome["dialog"])
    answers = read_fragment_form(dialog.form.decode_contents()) | {"paste-headings": "1"}
    for select, label in zip(dialog.select("th select"), labels, strict=True):
        answers[select["name"]] = answers[select["name"]] or select.find("option", string=label)["value"]
    return answers


@pytest.mark.long("document")
@pytest.mark.parametrize(("address", "field"), list(list_flags()))
def test_yes_and_no_are_stored_as_their_author_meant_them(ann, address, field):
    key, names = ("Operation", ["create-payment", "b"]) if field == "idempotent" else ("Name", ["a", "b"])
    store_rows(ann, address, [{key.lower(): name} for name in names])
    client = sign_in(ann)
    cases = [
        (index, label, heading) for index, label in enumerate(HEADINGS[field]) for heading in HEADINGS[field][label]
    ]
    for seed, (is_opposite, label, heading) in enumerate(cases):
        rng = random.Random(f"{address} {seed}")
        yes, no = rng.choice(SPELLINGS)
        meant_flags = rng.sample([True, False], 2)
        columns = {key: [key, *names], label: [heading, *(yes if flag != is_opposite else no for flag in meant_flags)]}
        if address.endswith("columns") and rng.random() < 0.5:
            columns["Length"] = ["Length", "4", "5"]
        text = "\n".join(map("\t".join, zip(*columns.values(), strict=True)))
        place = rng.choice((address, f"{address}.0.{key.lower()}"))

        window = Window(client)
        outcome = window.press("paste", place, text=text)
        if "dialog" in outcome:
            outcome = window.press("paste", place, text=text, answers=answer(outcome, *columns))

        assert outcome["refusal"] == "", text
        assert [row[field].stored for row in load_root().descend(address)] == meant_flags, text


@pytest.mark.parametrize(
    ("text", "first_column"), [("Leer erlaubt\nY\nN", "required"), ("Ort\tLeer erlaubt\nquery\tY", "type")]
)
def test_the_cell_that_is_pasted_into_does_not_decide_what_an_unknown_heading_asks(ann, text, first_column):
    store_rows(ann, PARAMETERS, [{"name": name, "type": "string", "required": True} for name in "ab"])
    outcome = Window(sign_in(ann)).press("paste", f"{PARAMETERS}.0.{first_column}", text=text)
    last_choice = parse(outcome["dialog"]).select("th select")[-1]
    assert last_choice.find("option", selected=True) is None


def test_a_field_is_not_filled_from_a_column_and_from_its_opposite(ann):
    window, text = Window(sign_in(ann)), "Name\tPflicht\tLeer erlaubt\na\tY\tY"
    answers = answer(window.press("paste", PARAMETERS, text=text), "Name", "Required", "May be empty")
    refusal = window.press("paste", PARAMETERS, text=text, answers=answers)["refusal"]
    assert refusal == "Only one column can be “Required” or “May be empty”."


def test_each_record_type_is_read_under_its_own_headings():
    text = "Header\nName;Start;End;Required\nKind;1;2;Y\nTrailer\nName;Start;End;Nullable\nKind;1;2;Y"
    fields = parse_layout(read_table(text, LAYOUT, {})).fields
    assert [field["required"] for field in fields] == [True, False]
