"""The import linter sees imports. These tests see the templates, tags and routes that the document could borrow."""

import re

import pytest
from django.template import TemplateDoesNotExist, TemplateSyntaxError

from registry.document.printing.chapters import write_chapters
from registry.document.templating import TEMPLATE_FOLDER, get_engine
from tests.registry.exporting.samples import load_demo


def test_each_template_uses_only_the_documents_own_tags_and_templates():
    paths = list(TEMPLATE_FOLDER.rglob("*.html"))

    assert paths
    for path in paths:
        source = get_engine().get_template(str(path.relative_to(TEMPLATE_FOLDER))).source
        assert "{% url " not in source, path
        for name in re.findall(r'\{% (?:include|extends) "(.+?)"', source):
            assert (TEMPLATE_FOLDER / name).is_file(), path


def test_the_consoles_tags_and_templates_are_out_of_reach():
    with pytest.raises(TemplateDoesNotExist):
        get_engine().get_template("base.html")
    for source in ("{% load commonmark %}", "{{ at|ago }}"):
        with pytest.raises(TemplateSyntaxError):
            get_engine().from_string(source)


@pytest.mark.django_db
def test_printing_needs_neither_the_consoles_engine_nor_its_routes(settings):
    settings.TEMPLATES = []
    settings.ROOT_URLCONF = "no_routes"

    blocks = write_chapters(load_demo()["orders-to-payments"], {}, {}, "orders")

    assert "payments-api" in repr(list(blocks))
