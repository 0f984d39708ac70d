"""The document has a template engine of its own, so that it can't use a template or a tag of the console."""

from functools import cache
from pathlib import Path
from typing import Any

from django.template import Engine
from django.utils.safestring import SafeString

from registry.document.text.visible_html import reveal_invisible

TEMPLATE_FOLDER = Path(__file__).parent / "templates"
_TAGS = "registry.document.templatetags"


@cache
def get_engine() -> Engine:
    return Engine(
        dirs=[str(TEMPLATE_FOLDER)],
        builtins=[f"{_TAGS}.basics"],
        libraries={"definitions": f"{_TAGS}.definitions", "document": f"{_TAGS}.document"},
    )


def render_template(name: str, context: dict[str, Any]) -> SafeString:
    return SafeString(reveal_invisible(get_engine().render_to_string(name, context)))
