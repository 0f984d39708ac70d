"""No ordinary input gives a 500: awkward text goes into every input, and then every page is opened.

Forms are found on the pages, operations in the API's description, and the fields of a record in its types. The gate
tries a few of each, and the group `sweeps` all. `SEEDS="1 2 3"` tries other texts.
"""

import os

import pytest

from registry.models import Integration
from tests import record_fields
from tests.awkward import files, forms, operations, records, steps, tour
from tests.awkward.filling import Filler
from tests.awkward.texts import Texts
from tests.awkward.visitor import undone

SEEDS = os.environ.get("SEEDS", "0").split()
COPIED_RECORDS = ("orders-to-loyalty", "orders-to-payments", "delivery-slots", "orders-to-stock", "vans-to-app")
sweep = pytest.mark.long("sweeps")
long_and_short = pytest.mark.parametrize("kind", ["long", "short"])


@pytest.fixture
def kind():
    return "mixed"


@pytest.fixture(params=SEEDS)
def texts(request, kind):
    return Texts(kind, request.param)


@pytest.fixture
def filler(texts, server_url):
    return Filler(texts, server_url)


@pytest.fixture
def own(side):
    """The integration with a draft, dead letters, releases and all else that has a page."""
    return Integration.objects.get(slug=side.values["slug"])


@pytest.mark.long("sweeps")
def test_a_record_a_file_five_forms_and_five_operations_take_awkward_text(visitor, side, texts, filler):
    released = steps.create_released_record(visitor, texts, "orders-to-loyalty")
    steps.apply_record_files(visitor, texts)
    steps.import_file(visitor, filler, texts.random.choice(files.NAMES))
    pages = tour.open_shared_pages(visitor, side)
    if released:
        pages |= tour.open_record(visitor, side, released)
    steps.submit_forms(visitor, filler, texts.random.sample(forms.list_forms(pages), 5))
    steps.call_operations(visitor, filler, side, texts.random.sample(operations.list_operations(), 5))
    assert visitor.faults == {}


@sweep
@long_and_short
def test_every_form(visitor, side, own, filler):
    old_slugs = steps.list_slugs()
    in_review = Integration.objects.filter(current__state="in_review").earliest("pk")
    pages = tour.open_record(visitor, side, own) | tour.open_shared_pages(visitor, side)
    pages |= visitor.open_pages([f"/integrations/{in_review.slug}/review/"], follows=lambda url: "/review/" in url)
    all_forms = forms.list_forms(pages)

    accepted_count = steps.submit_forms(visitor, filler, all_forms)
    tour.open_record(visitor, side, own)
    tour.open_shared_pages(visitor, side, slugs=steps.list_slugs() - old_slugs)

    assert visitor.faults == {}
    assert accepted_count > len(all_forms) / 2


@sweep
def test_every_query(visitor, side, own, texts):
    steps.change_queries(visitor, texts, tour.open_record(visitor, side, own) | tour.open_shared_pages(visitor, side))
    assert visitor.faults == {}


@sweep
@long_and_short
def test_every_operation(visitor, side, own, filler):
    old_slugs, all_operations = steps.list_slugs(), operations.list_operations()

    accepted_count = steps.call_operations(visitor, filler, side, all_operations)
    tour.open_record(visitor, side, own)
    tour.open_shared_pages(visitor, side, slugs=steps.list_slugs() - old_slugs)

    assert visitor.faults == {}
    assert accepted_count > len(all_operations) / 2


@sweep
def test_every_importer(visitor, side, filler):
    old_slugs = steps.list_slugs()
    for name in files.NAMES:
        steps.import_file(visitor, filler, name)

    new_slugs = sorted(steps.list_slugs() - old_slugs)
    tour.open_record(visitor, side, Integration.objects.get(slug=filler.texts.random.choice(new_slugs)))
    tour.open_shared_pages(visitor, side)

    assert visitor.faults == {}


@sweep
@long_and_short
def test_every_field_of_a_released_record(visitor, side, texts, filler):
    released = steps.create_released_record(visitor, texts, texts.random.choice(COPIED_RECORDS))
    if released:
        pages = tour.open_record(visitor, side, released, is_printed=True)
        steps.submit_forms(visitor, filler, forms.list_forms(pages))
    tour.open_shared_pages(visitor, side)
    assert visitor.faults == {}


@sweep
def test_generated_files_of_every_kind_of_record(visitor, side, texts):
    for slug in texts.random.sample(sorted(steps.list_slugs()), 6):
        with undone():
            if released := steps.create_released_record(visitor, texts, slug):
                tour.open_record(visitor, side, released, routes=[*tour.NAMES, "/integrations/<plain:slug>/design/"])
    assert visitor.faults == {}


@sweep
def test_every_field_of_a_draft(visitor, side, own, texts):
    steps.save_draft(visitor, own, records.build_scrambled_document(texts))
    tour.open_record(visitor, side, own)
    steps.apply_record_files(visitor, texts)
    tour.open_shared_pages(visitor, side)
    assert visitor.faults == {}


@sweep
def test_every_field_of_the_editor(visitor, side, own, texts):
    steps.save_draft(visitor, own, record_fields.build_full_document())
    steps.type_into_editor(visitor, texts, own)
    tour.open_record(visitor, side, own)
    assert visitor.faults == {}
