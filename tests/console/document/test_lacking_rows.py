"""A paste with headings asks once about the rows that it lacks. The judge is a plain model of the names."""

import random

import pytest

from registry.design.fields.specs import get_column_specs, get_specs
from registry.design.record import DesignRecord, addresses, documents
from tests.console.browsing import sign_in
from tests.console.document.blocks import PlainForm, Window, answer_lacking, load_revision, load_root, parse, store

pytestmark = [pytest.mark.usefixtures("draft"), pytest.mark.long("document")]
PARAMETERS = "contracts.0.operations.0.parameters"


def list_named_tables(part=DesignRecord, prefix=""):
    for spec in get_specs(part):
        columns = get_column_specs(spec.inner) if spec.kind == "items" else ()
        if columns and all(column.is_short for column in columns) and spec.inner.KEY == "name":
            yield prefix + spec.name
        if spec.part:
            yield from list_named_tables(spec.part, f"{prefix}{spec.name}.{'0.' if spec.kind == 'items' else ''}")


def store_names(person, address, names):
    rows = addresses.parse_at(address, [{"name": name} for name in names])
    store(documents.dump(addresses.replace(load_revision().record, address, rows)), person)


def load_names(address):
    return [row.stored.name for row in load_root().descend(address)]


def list_asked_names(outcome):
    return [name.text for name in parse(outcome.get("dialog", "")).select("li")]


@pytest.mark.long("document")
@pytest.mark.parametrize("address", list(list_named_tables()))
def test_a_lacking_row_is_only_kept_or_removed_as_the_author_says(ann, address):
    client = sign_in(ann)
    # A custom field without a value is a blank row.
    second_role = "value" if address == "overview.custom_fields" else "skip"
    for seed in range(6):
        rng = random.Random(f"{address} {seed}")
        names, pasted_names = (rng.sample("abcde", rng.randint(1, 4)) for _ in range(2))
        lacking_names = [name for name in names if name not in pasted_names]
        choice = ("keep", "remove")[seed % 2]
        store_names(ann, address, names)
        window, text = Window(client), "\n".join(f"{name}\t?" for name in ("Name", *pasted_names))
        columns = {"paste-column-0": "name", "paste-column-1": second_role, "paste-headings": "1"}

        outcome = window.press("paste", address, text=text)
        outcome = window.press("paste", address, text=text, answers=answer_lacking(outcome, "") | columns)
        assert list_asked_names(outcome) == lacking_names
        if lacking_names:
            assert load_names(address) == names
            outcome = window.press("paste", address, text=text, answers=answer_lacking(outcome, choice))

        assert outcome["refusal"] == ""
        assert sorted(load_names(address)) == sorted(pasted_names + (lacking_names if choice == "keep" else []))


@pytest.mark.quick
def test_a_lacking_row_is_removed_without_javascript(ann):
    store_names(ann, PARAMETERS, ["id", "amount", "iban"])
    form = PlainForm(ann, "contracts[payments-api].operations[create-payment]")
    box = form.html.select_one("[name^='pasted.'][name$='.parameters']")["name"]
    form.save({box: "Name\tType\nid\tstring\namount\tstring"}, act=box.replace("pasted.", "paste:"))
    assert "The paste lacks 1 row of this table. iban" in form.text
    assert "Removed: iban." in form.save(**{"paste-lacking": "remove"}).text
    assert load_names(PARAMETERS) == ["id", "amount"]


def test_an_answer_does_not_remove_a_row_that_was_added_after_the_question(ann):
    store_names(ann, PARAMETERS, ["id", "iban"])
    window, text = Window(sign_in(ann)), "Name\tType\nother\tstring"
    answers = answer_lacking(window.press("paste", PARAMETERS, text=text), "remove")
    store_names(ann, PARAMETERS, ["id", "iban", "bic"])
    window.look()
    assert list_asked_names(window.press("paste", PARAMETERS, text=text, answers=answers)) == ["id", "iban", "bic"]


def test_a_row_that_a_colleague_has_changed_meanwhile_is_not_removed(ann):
    store_names(ann, PARAMETERS, ["iban"])
    window, text = Window(sign_in(ann)), "Name\tType\nother\tstring"
    answers = answer_lacking(window.press("paste", PARAMETERS, text=text), "remove")
    Window(sign_in(ann)).type(f"{PARAMETERS}.0.description", "The payer's account")
    assert "meanwhile" in window.press("paste", PARAMETERS, text=text, answers=answers)["refusal"]
    assert load_names(PARAMETERS) == ["iban"]
