"""Pages make invisible characters visible, including those in names and records that were saved before they were
refused.
"""

import pytest
from django.template.loader import render_to_string
from django.test import Client

from registry.authoring import integrations
from registry.document.text.visible_html import reveal_invisible
from registry.models import Integration, Person, Revision
from registry.support.errors import Invalid

pytestmark = pytest.mark.quick

BIDI_TEXT = "up to \u202e0005\u202c euro"
VISIBLE_TEXT = "up to ⟨U+202E⟩0005⟨U+202C⟩ euro"


@pytest.mark.long("authoring")
def test_pages_show_invisible_characters_in_stored_data(client: Client, draft: Revision, ann: Person) -> None:
    Integration.objects.update(name=f"Refunds {BIDI_TEXT}")
    Person.objects.filter(pk=ann.pk).update(first_name="Ann\u200b")
    Revision.objects.filter(pk=draft.pk).update(document={**draft.document, "overview": {"purpose": BIDI_TEXT}})
    client.force_login(ann)
    for path in ("", "design/", "exports/"):
        page = client.get(f"/integrations/orders-to-payments/{path}", follow=True)
        assert page.status_code == 200
        text = page.content.decode()
        assert f"Refunds {VISIBLE_TEXT}" in text


def test_form_fields_keep_their_raw_text() -> None:
    html = f'<p title="{BIDI_TEXT}">{BIDI_TEXT}</p><textarea name="a">{BIDI_TEXT}</textarea><input value="{BIDI_TEXT}">'
    assert reveal_invisible(html) == (
        f'<p title="{VISIBLE_TEXT}">{VISIBLE_TEXT}</p><textarea name="a">{BIDI_TEXT}</textarea><input '
        f'value="{BIDI_TEXT}">'
    )


def test_parts_of_pages_are_made_visible_too() -> None:
    assert "U+202E" in render_to_string("components/empty.html", {"title": BIDI_TEXT})


def test_new_name_with_invisible_characters_is_refused(ann: Person) -> None:
    with pytest.raises(Invalid) as caught:
        integrations.create(name="Refunds\u200b", slug="refunds", by=ann)
    [problem] = caught.value.problems
    assert problem.path == "name"
    assert "U+200B" in problem.message
