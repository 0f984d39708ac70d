"""Pages make invisible characters visible, including those in names and records that were saved before they were
refused.
"""

import pytest
from django.template.loader import render_to_string
from django.test import Client

from console.templating import reveal_invisible
from registry.errors import Invalid
from registry.models import Integration, Person, Revision
from registry.services.authoring import integrations

TURNED = "up to \u202e0005\u202c euro"
SEEN = "up to ⟨U+202E⟩0005⟨U+202C⟩ euro"


def test_pages_show_what_older_records_and_names_hide(client: Client, draft: Revision, ann: Person) -> None:
    Integration.objects.update(name=f"Refunds {TURNED}")
    Person.objects.filter(pk=ann.pk).update(first_name="Ann\u200b")
    Revision.objects.filter(pk=draft.pk).update(document={**draft.document, "overview": {"purpose": TURNED}})
    client.force_login(ann)
    for path in ("", "edit/overview/", "exports/"):
        page = client.get(f"/integrations/orders-to-payments/{path}", follow=True)
        assert page.status_code == 200
        text = page.content.decode()
        assert f"Refunds {SEEN}" in text


def test_a_field_holds_the_text_as_it_is() -> None:
    html = f'<p title="{TURNED}">{TURNED}</p><textarea name="a">{TURNED}</textarea><input value="{TURNED}">'
    assert reveal_invisible(html) == (
        f'<p title="{SEEN}">{SEEN}</p><textarea name="a">{TURNED}</textarea><input value="{TURNED}">'
    )


def test_parts_of_pages_are_made_visible_too() -> None:
    assert "U+202E" in render_to_string("components/empty.html", {"title": TURNED})


def test_a_new_name_must_not_hide_anything(ann: Person) -> None:
    with pytest.raises(Invalid) as caught:
        integrations.create(name="Refunds\u200b", slug="refunds", by=ann)
    [problem] = caught.value.problems
    assert problem.path == "name"
    assert "U+200B" in problem.message
