"""Comments from before release 0.5.0 aren't read as Markdown."""

from importlib import import_module

from django.utils import timezone

from registry.review import pending, threads
from tests import database
from tests.console.browsing import sign_in
from tests.console.document.blocks import DESIGN, parse

FILL = import_module("registry.migrations.0105_plain_comments").FILL
TEXT = "# 2*3*4 <b>&amp;</b> __init__"


def test_only_comments_from_after_the_upgrade_are_markdown(draft, cora):
    threads.open_thread(draft, path="overview.purpose", text=TEXT, by=cora)
    pending.add(draft, path="overview.purpose", text=TEXT, by=cora)
    upgraded_at = timezone.now()
    threads.open_thread(draft, path="overview.purpose", text="**New**", by=cora)
    with database.as_owner() as cursor:
        cursor.execute("SET CONSTRAINTS ALL IMMEDIATE")
        cursor.execute("UPDATE django_migrations SET applied = %s", [upgraded_at])
        cursor.execute(FILL)
    pending.send(draft, by=cora)

    page = parse(sign_in(cora).get(DESIGN).content)

    assert sorted(comment.text.strip() for comment in page.select(".comment .free-text")) == [TEXT, TEXT, "New"]
    assert "234" not in page.text
