"""Each action has a view and a form, and an invalid form has one status. The judges are the source and all routes."""

import ast
import re

import pytest
from django.db import transaction

from console import buttons
from console.urls import urlpatterns
from server.places import PROJECT
from tests.access import company
from tests.console.browsing import list_buttons, sign_in

CONSOLE = PROJECT / "console"
FORM_READER = re.compile(r"\w*Form(\.read|\.build)?|form_class|_?build_form|cls|super\(\).__init__")
OTHER_READERS = {
    "buttons.py": {"_is_pressed"},
    "importing/imports.py": {"read_answers", "changes_encoding"},
    "document/editing/form_views.py": {"read_posted_form"},
    "review/quick_change.py": {"request.POST.dict"},
    "forms/resent_forms.py": {"request.POST.lists", "'csrfmiddlewaretoken' in request.POST"},
}
"""The dispatcher, the controls that are generated from the record or a file, and a digest of the whole form."""
CALLS_OTHER_SERVERS = {
    "followed-source",
    "broker-edit",
    "broker-queues",
    "source-add",
    "source-link",
    "source-look",
    "source-take-over",
}
SHOWS_MISTAKE = re.compile(r'has-error|aria-invalid="true"')


def list_readers(source):
    """Return what each use of `.POST` is passed to, or the expression that looks into it."""
    tree = ast.parse(source)
    parents = {child: parent for parent in ast.walk(tree) for child in ast.iter_child_nodes(parent)}
    readers = set()
    for node in ast.walk(tree):
        if isinstance(node, ast.Attribute) and node.attr == "POST":
            user = parents[node]
            while isinstance(user, ast.IfExp | ast.BoolOp):
                user = parents[user]
            readers.add(ast.unparse(user.func if isinstance(user, ast.Call) else user))
    return {reader for reader in readers if not FORM_READER.fullmatch(reader)}


@pytest.mark.parametrize(
    "source", ["request.POST.get('act')", "'stop' in request.POST", "posted = request.POST", "save(request.POST)"]
)
def test_reading_without_a_form_is_recognized(source):
    assert list_readers(source)


@pytest.mark.long("authoring")
def test_posted_values_are_only_read_by_forms():
    readers = {str(path.relative_to(CONSOLE)): list_readers(path.read_text()) for path in CONSOLE.rglob("*.py")}

    assert {path: names for path, names in readers.items() if names} == OTHER_READERS


def test_every_table_of_buttons_has_a_route():
    views = {getattr(pattern.callback, "__wrapped__", pattern.callback) for pattern in urlpatterns}

    assert [
        name for name, table in vars(buttons).items() if isinstance(table, buttons.Buttons) and table not in views
    ] == []


def test_no_page_has_another_status_for_invalid_forms():
    other_status = re.compile(r"\b422\b|UNPROCESSABLE")

    assert [path for path in CONSOLE.rglob("*.py") if other_status.search(path.read_text())] == []


@pytest.mark.long("authoring")
@pytest.mark.django_db
@pytest.mark.parametrize("kind", ["operator", "architect"])
def test_every_invalid_form_is_a_400(kind):
    person, own_side, _ = company.set_up(kind)
    client = sign_in(person)
    statuses, with_mistakes = {}, set()
    for pattern in urlpatterns:
        if pattern.name in CALLS_OTHER_SERVERS:
            continue
        for button in [{}, *list_buttons(pattern.callback)]:
            client.force_login(person)
            with transaction.atomic():
                response = client.post(own_side.url(f"/{pattern.pattern}"), button)
                transaction.set_rollback(True)
            action = f"{pattern.name} {button}"
            statuses[action] = response.status_code
            if SHOWS_MISTAKE.search(response.getvalue().decode(errors="replace")):
                with_mistakes.add(action)

    assert set(statuses.values()) <= {200, 204, 302, 400, 403, 404, 405, 409, 410}
    assert {action: statuses[action] for action in with_mistakes if statuses[action] != 400} == {}
    assert len(with_mistakes) >= 10
