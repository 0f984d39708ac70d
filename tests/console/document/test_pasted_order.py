"""A paste keeps its order in each list whose order matters. The judges are a plain model, and the list sent whole."""

import random

import pytest

from registry.design import diff
from registry.design.fields.specs import get_specs
from registry.design.record import DesignRecord, addresses, documents
from tests.console.browsing import read_fragment_form
from tests.console.document.blocks import OpenBlock, Window, load_revision, load_root, parse, start, store
from tests.console.document.sheets import name_columns

COLUMNS = "contracts.0.definition.columns"


def list_ordered_tables(part=DesignRecord, prefix=""):
    for spec in get_specs(part):
        if spec.kind == "items" and spec.meaning.is_ordered:
            yield prefix + spec.name
        if spec.part:
            yield from list_ordered_tables(spec.part, f"{prefix}{spec.name}.{'0.' if spec.kind == 'items' else ''}")


def with_rows(address, rows, file_format="csv"):
    record = addresses.replace(load_revision().record, address, addresses.parse_at(address, rows))
    return documents.dump(addresses.replace(record, "contracts.0.definition.file_format", file_format))


def list_identities(address):
    return {row.stored.name: row.identity for row in load_root().descend(address)}


def model_paste(names, pasted):
    """Known rows swap their places among themselves. A new row follows the row above it in the paste."""
    known = [name for name in pasted if name in names]
    if not known:
        return names + pasted
    order = [known.pop(0) if name in pasted else name for name in names]
    first_place = min(order.index(name) for name in pasted if name in names)
    for index, name in enumerate(pasted):
        if name not in names:
            order.insert(order.index(pasted[index - 1]) + 1 if index else first_place, name)
    return order


def paste(client, address, text, *roles, headings="1"):
    window = Window(client)
    outcome = window.press_and_keep_rows("paste", address, text=text)
    if dialog := outcome.get("dialog"):
        answers = read_fragment_form(parse(dialog).form.decode_contents()) | name_columns(roles)
        outcome = window.press_and_keep_rows(
            "paste", address, text=text, answers=answers | {"paste-headings": headings}
        )
    assert (outcome["refusal"], outcome["unsaved"]) == ("", [])
    return " ".join(outcome["remarks"])


def load_columns():
    return load_revision().document["contracts"][0]["definition"]["columns"]


@pytest.fixture
def client(catalog, ann):
    return start(ann, "files")


@pytest.mark.long("document")
@pytest.mark.parametrize("address", list(list_ordered_tables()))
def test_a_paste_gives_the_order_and_the_verdict_of_the_same_list_sent_whole(client, ann, address):
    second = "type" if address == COLUMNS else "action"
    wrong_seeds = []
    for seed in range(25):
        rng = random.Random(seed)
        names = rng.sample("abcdef", rng.randint(2, 6))
        pasted = rng.sample(names, rng.choice((len(names), rng.randint(0, len(names)))))
        if seed % 3 == 0:
            pasted.sort(key=names.index)
        for name in rng.sample("xyz", rng.randint(0 if pasted else 1, 2)):
            pasted.insert(rng.randint(0, len(pasted)), name)
        store(
            with_rows(address, [{"name": name, second: f"of {name}"} for name in names], rng.choice(("csv", None))), ann
        )
        before, identities = load_revision(), list_identities(address)
        expected = model_paste(names, pasted)
        document = with_rows(
            address,
            [{"name": name, second: f"of {name}"} for name in expected],
            before.record.contracts[0].definition.file_format,
        )

        rows = [f"{name}\tof {name}" for name in pasted]
        if seed % 4:
            paste(client, address, "\n".join((f"Name\t{second}", *rows)))
        else:
            paste(client, f"{address}.0.name", "\n".join(rows), "name", second, headings="0")

        record = load_revision().record
        assert identities.items() <= list_identities(address).items()
        store(document, ann)
        verdict, api_verdict = (diff.judge_records(before.record, new) for new in (record, load_revision().record))
        if (record, verdict) != (load_revision().record, api_verdict):
            wrong_seeds.append(seed)
        elif [name for name in expected if name in names] != names:
            assert verdict != diff.judge_records(record, record)
    assert wrong_seeds == []


@pytest.mark.long("document")
@pytest.mark.parametrize(("address", "headings"), [(COLUMNS, "Name\tType"), ("saga.steps", "Name\tAction")])
def test_a_paste_does_not_undo_a_move_that_the_page_has_not_shown(client, ann, address, headings):
    store(with_rows(address, [{"name": "a"}, {"name": "b"}]), ann)
    window = Window(client)
    Window(client).press("up", f"{address}.1")
    assert "meanwhile" in window.press("paste", address, text=f"{headings}\na\tx\nb\tx")["refusal"]
    assert "order" in paste(client, address, f"{headings}\na\tx\nb\tx")


@pytest.mark.slow
@pytest.mark.quick
def test_swapped_columns_are_breaking(client, ann):
    store(with_rows(COLUMNS, [{"name": name} for name in ("net", "tax", "gross")]), ann)
    before = load_revision().record
    paste(client, COLUMNS, "Name\tDescription\ngross\ntax\nnet")
    assert "breaking" in {effect.verdict for effect in diff.judge_records(before, load_revision().record).effects}


@pytest.mark.slow
def test_positions_decide_the_order_of_the_fields_that_have_them(client, ann):
    paste(client, COLUMNS, "Name;Start;Length\nKind;1;2\nDate;3;8")
    paste(client, COLUMNS, "Name;Description\nDate;Booked\nKind;Always 01")
    assert [(row["name"], row["description"]) for row in load_columns()] == [("Kind", "Always 01"), ("Date", "Booked")]


@pytest.mark.slow
def test_csv_columns_are_read_like_other_layouts(client, ann):
    store(with_rows(COLUMNS, []), ann)
    rows = ('id\t35\t"Ours,\r\nnot theirs"', f"text\t9,2\t{'word ' * 70}", "Reserved", "Reserved")
    for _ in range(2):
        remarks = paste(client, COLUMNS, "\n".join(("Name\tMax length\tDescription", *rows)))
    first, second, *others = load_columns()
    assert first == {"name": "id", "length": 35, "description": "Ours, not theirs"}
    assert second["description"].startswith("Max length: 9,2; word") and "text was cut" in remarks
    assert others == [{"name": "Reserved"}] * 2


@pytest.mark.slow
@pytest.mark.parametrize("positions", [True, False])
@pytest.mark.parametrize(
    ("heading", "cells", "flags"),
    [
        ("Obligatoire (O/N)", "ON", [None, None]),
        ("Obligatoire", "OO", [None, None]),
        ("Obligatoire", "OF", [None, None]),
        ("Statut", "OR", [None, None]),
        ("Required", "ON", [None, None]),
        ("Pflicht", "JN", [None, None]),
        ("Priorität", "12", [None, None]),
        ("Pflicht", "MO", [True, False]),
        ("Pflicht", "YN", [True, False]),
        ("Pflicht (M/O)", "OO", [False, False]),
        ("Pflicht", ["x", "no"], [True, False]),
        ("Required", "OO", [False, False]),
        ("Usage", "RO", [True, False]),
        ("Nullable", "NY", [True, False]),
        ("IS_NULLABLE", ["NO", "YES"], [True, False]),
        ("Allow nulls", "01", [True, False]),
        ("Optional (Y/N)", "NN", [True, True]),
        ("Optional?", ["x", "mandatory"], [False, True]),
        ("Optional", "MO", [True, False]),
        ("Not null", "YN", [True, False]),
        ("Required (N = optional)", "YN", [True, False]),
        ("Mandatory/Optional", "MO", [True, False]),
    ],
)
def test_a_letter_is_only_a_flag_where_its_column_proves_it(client, positions, heading, cells, flags):
    lengths = ("\tLength", "\t4") if positions else ("", "")
    rows = [f"Name\t{heading}{lengths[0]}", *(f"F{index}\t{cell}{lengths[1]}" for index, cell in enumerate(cells))]
    paste(client, COLUMNS, "\n".join(rows), "name", "required", "length")
    for row, cell, flag in zip(load_columns(), cells, flags, strict=True):
        assert (row.get("required"), row.get("description")) == (flag, f"{heading}: {cell}" if flag is None else None)


@pytest.mark.long("document")
@pytest.mark.parametrize(("cells", "flags"), [("ON", [None, None]), ("YN", [True, False])])
def test_other_tables_read_letters_in_the_same_way(draft, ann, cells, flags):
    block = OpenBlock(ann, "contracts[payments-api].operations[create-payment]")
    text = f"Name\tObligatoire\na\t{cells[0]}\nb\t{cells[1]}"
    block.save(act="paste:contracts.0.operations.0.parameters", pasted=text).assign("name", "required", headings="1")
    assert [row.required for row in load_revision().record.contracts[0].operations[0].parameters[-2:]] == flags
    assert len(block.outcome["unsaved"]) == flags.count(None)


def test_a_nullable_column_needs_no_question(client):
    paste(client, COLUMNS, "Field\tType\tNullable\npolicy\ttext\tN\ntax\tdecimal\tY")
    assert [row["required"] for row in load_columns()] == [True, False]


@pytest.mark.long("document")
def test_other_tables_read_an_optional_column_in_the_same_way(draft, ann):
    block = OpenBlock(ann, "contracts[payments-api].operations[create-payment]")
    block.save(act="paste:contracts.0.operations.0.parameters", pasted="Name\tOptional\na\tNo\nb\tYes")
    assert [row.required for row in load_revision().record.contracts[0].operations[0].parameters[-2:]] == [True, False]


@pytest.mark.long("document")
def test_a_steps_action_stands_before_its_compensation(client, ann):
    store(with_rows("saga.steps", [{"name": "a", "action": "Reserve", "compensation": "Release"}]), ann)
    saga = parse(client.get(Window(client).url).content).find(id="block-saga")
    assert saga.table.text.index("Action") < saga.table.text.index("Compensation")
