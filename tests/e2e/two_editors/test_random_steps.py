"""Two people edit one draft over an unreliable connection.

Each input is saved in its field, or shown as unsaved. `SEEDS=200` runs more seeds in the group `editing`.
"""

import itertools
import os
import random
from contextlib import ExitStack
from pathlib import Path

import pytest

from registry.audit import integrity
from registry.authoring import draft_history, integrations
from registry.design.record import documents
from registry.review import threads
from tests import sample_data
from tests.e2e.conftest import WatchedContext, give_session
from tests.e2e.two_editors.model import Deletion, Input, Insertion, Model, Paragraph, build_document, read_values
from tests.e2e.two_editors.person import EYES, SUGGESTED, Person

pytestmark = [pytest.mark.browser, pytest.mark.long("editing")]
STEP_COUNT = 20
SEEDS_PER_TEST = 5
LONG_SEEDS = range(SEEDS_PER_TEST, int(os.environ.get("SEEDS", "50")), SEEDS_PER_TEST)
BAD_LINE = Path(__file__).with_name("bad_line.js").read_text(encoding="utf-8")


@pytest.mark.parametrize("first_seed", [0, *LONG_SEEDS])
def test_nothing_is_lost_or_misplaced(first_seed, browser, live_server, transactional_db):
    pages = {}
    with ExitStack() as stack:
        for name in ("ann", "ben"):
            author = sample_data.create_person(name, name.title(), group="lead-architects")
            options = {"base_url": live_server.url, "permissions": ["clipboard-read", "clipboard-write"]}
            context = stack.enter_context(WatchedContext(browser, **options))
            context.add_init_script(BAD_LINE + EYES)
            give_session(context, name, live_server.url)
            pages[name] = context.new_page()
            pages[name].on("dialog", lambda dialog: dialog.accept())
            # Drawing a large window would take most of the test's time.
            pages[name].set_viewport_size({"width": 720, "height": 560})
        for seed in range(first_seed, first_seed + SEEDS_PER_TEST):
            edit_together(seed, pages, author)
    assert integrity.verify().is_intact


def edit_together(seed, pages, author):
    print("seed", seed)
    draft = integrations.create(name="Shared", slug=f"seed-{seed}", document=build_document(), by=author).current
    assert draft
    first_record, model = draft.record, Model(read_values(draft.document))
    for number, path in enumerate(SUGGESTED):
        threads.open_thread(draft, path=path, text="", proposal=f"suggested{number}", by=author)
    dice, numbers, people = random.Random(seed), itertools.count(410), []
    for name, page in pages.items():
        page.goto(f"/integrations/seed-{seed}/design/")
        page.evaluate(
            "seed => { sessionStorage.line = 'bad'; sessionStorage.lineSeed = seed }", dice.randrange(1, 2**30)
        )
        people.append(Person(name, page, draft, model, dice, numbers))
    for _ in range(STEP_COUNT):
        dice.choice(people).take_step()
    waiting = {person.name: person.finish() for person in people}
    draft.refresh_from_db()
    print(dict(model.steps), waiting)
    for edit_count in range(draft.edit_count + 1):
        record = draft_history.rebuild(draft, edit_count).to_draft().record
        model.ever_saved |= set(read_values(documents.dump(record)).items())
    assert model.inputs
    assert model.list_faults(draft.document, waiting) == []
    assert draft_history.rebuild(draft, 0).to_draft().record == first_record


def test_the_model_finds_text_in_the_next_row_and_a_wrong_deletion():
    document = build_document()
    model = Model(
        read_values(document), [Input("ann", ("row-0", "code"), "E0", "MINE")], [Deletion("ann", "row-2", [])]
    )
    errors = document["contracts"][0]["errors"]
    errors[1]["code"] = "MINE"
    del errors[3]
    lost, *others = model.list_faults(document, {"ann": []})
    assert lost.startswith("lost")
    assert others == ["nobody wanted 'MINE' in ('row-1', 'code')", "nobody deleted row-3", "row-2 is not deleted"]


@pytest.mark.parametrize(("seen", "is_lost"), [("second", False), ("E1", True)])
def test_the_model_accepts_a_deletion_while_the_undone_text_is_still_shown(seen, is_lost):
    target = ("row-1", "code")
    inputs = [Input("ann", target, "E1", "first"), Input("ann", target, "first", "second", is_undone=True)]
    model = Model({}, inputs, [Deletion("ann", "row-1", [seen])])
    assert any(model.find_lost({}, {"ann": []})) == is_lost


@pytest.mark.parametrize("was_saved", [True, False])
def test_the_model_only_lets_an_undo_discard_a_text_that_was_never_saved(was_saved):
    target = ("row-1", "code")
    inputs = [Input("ben", target, "E1", "rival"), Input("ann", target, "E1", "first")]
    model = Model({}, [*inputs, Input("ann", target, "first", "second", is_undone=True)])
    if was_saved:
        model.ever_saved.add((target, "first"))
    assert any(model.find_lost({target: "rival"}, {"ann": [], "ben": []})) == was_saved


def test_the_model_finds_a_lost_a_doubled_and_a_misplaced_paragraph():
    model = Model({}, paragraphs=[Paragraph("ann", "overview", text) for text in ("lost", "twice", "moved", "fine")])
    notes = [{"about": "overview", "text": text} for text in ("twice", "twice", "fine")]
    faults = list(model.find_wrong_paragraphs([*notes, {"about": "sla", "text": "moved"}], {"ann": []}))
    assert [fault[-7:] for fault in faults] == ["0 times", "2 times", "0 times", "out sla"]


@pytest.mark.parametrize(("copies", "waiting_count", "is_right"), [(1, 1, True), (2, 0, False), (0, 1, False)])
def test_the_model_wants_the_shown_rows_once(copies, waiting_count, is_right):
    model = Model({}, insertions=[Insertion("ann", [["local"]]), Insertion("ben", [["local"]])])
    waiting = {"ann": [], "ben": ["Insert into Test environments"] * waiting_count}
    assert any(model.find_wrong_insertions([{"name": "local"}] * copies, waiting)) != is_right
