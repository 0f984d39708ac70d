"""The summary at the top of a page whose form was refused."""

from collections.abc import Iterator

from django import template
from django.template.loader import render_to_string
from django.utils.safestring import SafeString
lazy from bs4 import BeautifulSoup, Tag

CONTROLS = "input:not([type=hidden]), select, textarea"
register = template.Library()


@register.simple_block_tag(takes_context=True)
def with_refusals(context: template.Context, content: SafeString) -> SafeString:
    """Put a summary of its errors before a page that answers a POST.

    They are read from the page, so the summary covers every form, however it is built.
    """
    request = context.get("request")
    if getattr(request, "method", "") != "POST" or not ('class="error' in content or 'role="alert"' in content):
        return content
    refusals = list(dict.fromkeys(_iter_refusals(content)))
    return render_to_string("components/refusals.html", {"refusals": refusals}) + content if refusals else content


def _iter_refusals(html: str) -> Iterator[tuple[str, str, str]]:
    """Yield the ID of the control, its label and the message. An alert above all controls is at the top already."""
    page = BeautifulSoup(html, "lxml")
    is_below_control = False
    for element in page.select(f"{CONTROLS}, .error, .errorlist > li, .is-bad[role=alert]:not([hidden])"):
        if element.name in ("input", "select", "textarea"):
            is_below_control = True
        elif is_below_control or element.get("role") != "alert":
            yield *_find_control(element), _read_text(element)


def _find_control(error: Tag) -> tuple[str, str]:
    field = error.find_parent(class_="field")
    control = field.select_one(CONTROLS) if field else None
    label = field.select_one("legend, label") if field else None
    if control is None or label is None:
        return "", ""
    return str(control.get("id", "")), _read_text(label).removesuffix(" optional")


def _read_text(element: Tag) -> str:
    return " ".join(element.get_text().split())
