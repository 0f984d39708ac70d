"""Writes the whole Integration Design Document and records of the demo in the editor, and prints what that takes.
Not part of the suite: `make test ARGS="-n0 -s tests/console/authoring/measure_typing.py"`.
"""

import re
from collections import Counter
from pathlib import Path

import pytest
import yaml

from registry.design import skeletons
from registry.design.record import SECTIONS
from registry.models import Integration, Person
from registry.services.authoring import integrations, revisions
from tests import states
from tests.console.browsing import browse, form

KEY_SECONDS, STEP_SECONDS = 0.2, 1.35
"""Assumed times of a practised person: for a key, and for deciding on a field or row."""
CHOICE_KEYS = 2


def list_row_names(values):
    """Return the names of all rows and blocks of a form, each before those that it contains."""
    names = (name for name in values if name.partition(".")[0] in SECTIONS)
    return list(dict.fromkeys(name[: match.end()] for name in names for match in re.finditer(r"\.\d+(?=\.)", name)))


def match_rows(client, url, target_values, counts):
    """Add and delete rows until the form has those that are wanted, and return its values."""
    values = form(client.get(url), "sheet")
    while True:
        actions = [f"delete:{row}" for row in list_row_names(values) if row not in list_row_names(target_values)]
        actions += [
            f"add:{row.rpartition('.')[0]}"
            for row in list_row_names(target_values)
            if row not in list_row_names(values)
        ]
        if not actions:
            return values
        before, values = list_row_names(values), form(client.post(url, values | {"act": actions[0]}), "sheet")
        assert list_row_names(values) != before, actions[0]
        counts["rows"] += 1


def write_section(client, slug, section, counts):
    model = client.get(f"/integrations/{slug}/edit/{section}/")
    target_values = {name: value for name, value in form(model, "sheet").items() if name.startswith(f"{section}.")}
    menus = re.findall(r'<(?:select|input type="radio")[^>]* name="([^"]+)"', model.content.decode())
    url = f"/integrations/again/edit/{section}/"
    values = match_rows(client, url, target_values, counts)
    for name in (field for field in values | target_values if field.startswith(f"{section}.") and "~" not in field):
        value = target_values.get(name, "")
        if value != values.get(name, ""):
            is_pasted = value.startswith(("{", "syntax"))
            counts.update(fields=1, pasted=is_pasted)
            counts["keys"] += 1 + (CHOICE_KEYS if is_pasted or name in menus else max(len(value), 1))
            values[name] = value
    assert client.post(url, values | {"next": "1"}).status_code == 302
    counts["pages"] += 1


def merge_answers(fixed, answers):
    if not isinstance(answers, dict):
        return answers
    is_list = isinstance(next(iter(answers)), int)
    before = dict(enumerate(fixed or ())) if is_list else fixed or {}
    after = before | {key: merge_answers(before.get(key), answer) for key, answer in answers.items()}
    return list(after.values()) if is_list else after


@pytest.mark.parametrize(
    ("slug", "template"),
    [
        ("whole", "complete"),
        ("whole", "bidirectional"),
        ("orders-to-payments", "rest"),
        ("orders-to-stock", "bidirectional"),
    ],
)
def test_record_is_retyped_in_the_editor(db, slug, template):
    states.restore_demo()
    ann, complete = Person.objects.get(username="ann"), skeletons.find_template("complete")
    assert complete
    full_document = merge_answers(
        complete.build_document("again"), yaml.safe_load(Path(__file__).with_name("answers.yaml").read_text())
    )
    integrations.create(name="Whole", slug="whole", document=full_document, by=ann)
    model = Integration.objects.get(slug=slug)
    assert model.current is not None
    draft = model.current if model.current.state == "draft" else revisions.start_draft(model, by=ann)
    client, counts = browse(ann), Counter(pages=1)
    client.post("/integrations/new/", {"name": "Again", "start": template})
    for section in SECTIONS:
        write_section(client, slug, section, counts)
    assert Integration.objects.values_list("current__document", flat=True).get(slug="again") == draft.document
    seconds = (counts["keys"] + counts["rows"]) * KEY_SECONDS + (counts["fields"] + counts["rows"]) * STEP_SECONDS
    print(f"\n| {slug} from {template}: {dict(counts)}, about {seconds / 60:.0f} minutes")
