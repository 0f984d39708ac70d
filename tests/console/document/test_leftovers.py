"""The editor says what has not followed an edit."""

import pytest

from registry.design.record.base import MAX_LIST_LENGTH
from tests.console.browsing import sign_in
from tests.console.document.blocks import Window, load_revision, store

EVENTS = {"events": [{"name": "paid", "topic": "orders"}], "topics": [{"name": "orders", "partitions": 3}]}


@pytest.fixture
def open_window(draft, ann):
    def open_document(document):
        store(document, ann)
        return Window(sign_in(ann))

    return open_document


@pytest.mark.parametrize(
    ("paragraph", "remarks"),
    [
        ("Only the pilot uses orders.", ["A paragraph or note still says “orders”."]),
        ("Only the pilot uses orders.dead and back-orders.", []),
    ],
)
def test_a_rename_points_to_the_paragraphs_with_the_old_name(open_window, paragraph, remarks):
    window = open_window(EVENTS | {"notes": [{"about": "topics", "text": paragraph}]})
    assert window.type("topics.0.name", "sales")["remarks"] == remarks
    assert load_revision().record.notes[0].text == paragraph


def test_another_topic_for_an_event_is_no_rename(open_window):
    [remark] = open_window(EVENTS).type("events.0.topic", "sales")["remarks"]
    assert remark.startswith("This adds a topic beside orders.")
    assert [topic.name for topic in load_revision().record.topics] == ["orders", "sales"]


@pytest.mark.long("document")
def test_no_topic_is_announced_if_the_list_is_full(open_window):
    other_topics = [{"name": f"topic-{number}"} for number in range(MAX_LIST_LENGTH - 1)]
    window = open_window(EVENTS | {"topics": [{"name": "orders"}, *other_topics]})
    assert window.type("events.0.topic", "sales")["remarks"] == []
    assert "sales" not in [topic.name for topic in load_revision().record.topics]
