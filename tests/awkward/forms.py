"""Finds the forms of pages, and submits them as a browser does."""

from dataclasses import dataclass
from datetime import timedelta
from urllib.parse import urljoin, urlsplit

from django.core.files.uploadedfile import SimpleUploadedFile
from django.utils import timezone

from tests.awkward.filling import DAYS, NUMBERS, UNKNOWN_LIMIT, TextField
from tests.awkward.visitor import find_route, is_page, parse_page

TEXT_TYPES = ("text", "search", "url", "email", "textarea")
SOON = str(timezone.localdate() + timedelta(days=7))
USUAL_BY_TYPE = {"number": "1", "date": SOON, "datetime-local": f"{SOON}T00:00", "email": "lee@example.com"}
EXTREMES = {"number": NUMBERS, "date": DAYS, "datetime-local": tuple(f"{day}T23:59" for day in DAYS)}
PREFERRED_CHOICES = ("redis-streams",)
"""The clients of other brokers connect from C libraries, which no guard of the tests sees."""


@dataclass
class Form:
    method: str
    url: str
    element: object
    button: dict[str, str]


def list_forms(pages):
    """Return each form that takes text once, with each of its buttons."""
    forms: dict[object, Form] = {}
    for url, page in pages.items():
        for element in page.forms:
            names = frozenset(
                control.name for control in list_controls(element) if get_type(control) in (*TEXT_TYPES, *EXTREMES)
            )
            for button in element.xpath(".//button[not(@type) or @type='submit']") or [element]:
                action = button.get("formaction") or element.get("action") or element.get("hx-post") or url
                action = urljoin(url, action).partition("#")[0]
                method = "post" if element.get("hx-post") else button.get("formmethod", element.method).lower()
                pressed = {button.get("name"): button.get("value", "")} if button.get("name") else {}
                if names and method != "dialog" and (match := find_route(action)):
                    forms.setdefault((match.route, names, *pressed.items()), Form(method, action, element, pressed))
    return list(forms.values())


def list_controls(element):
    return element.xpath(".//*[self::input or self::select or self::textarea][@name][not(@disabled)]")


def get_type(control):
    if control.get("type") == "text" and "hidden" in control.attrib:
        return "hidden"
    return control.get("type", "text") if control.tag == "input" else control.tag


def submit(visitor, filler, form):
    """Fill in the form until it is accepted. Return the response, or None."""
    fixed, fields = read_controls(form.element, visitor.person, filler.texts)
    responses = []

    def send(typed):
        url = urlsplit(form.url).path if form.method == "get" else form.url
        responses.append(visitor.send(form.method, url, fixed | typed | form.button))
        return read_refusals(responses[-1])

    return None if filler.fill(fields, send) is None else responses[-1]


def read_controls(element, person, texts):
    """Return the values that aren't typed, and the text fields."""
    fixed, fields = {}, []
    for control in list_controls(element):
        kind, name, is_required = get_type(control), control.name, "required" in control.attrib
        if kind in TEXT_TYPES:
            example = control.get("placeholder", "").removeprefix("e.g. ") or USUAL_BY_TYPE.get(kind, "usual")
            usual = (control.value or "").strip() or (example if is_required else "")
            fields.append(TextField(name, usual, int(control.get("maxlength", UNKNOWN_LIMIT))))
        elif kind in EXTREMES:
            usual = control.value or (USUAL_BY_TYPE[kind] if is_required else "")
            fields.append(TextField(name, usual, extremes=EXTREMES[kind]))
        elif kind == "select":
            fixed[name] = choose_option(control, texts)
        elif kind in ("radio", "checkbox"):
            group = element.xpath(".//input[@name=$name]", name=name)
            needs_choice = (
                len(group) > 1 and control is group[0] and not any(box.get("checked") is not None for box in group)
            )
            if control.checked or is_required or needs_choice:
                fixed.setdefault(name, []).append(control.get("value", "on"))
        elif kind == "password":
            fixed[name] = person.username if "password" in name and is_required else ""
        elif kind == "file":
            if is_required:
                fixed[name] = SimpleUploadedFile(f"{texts.list_candidates(250)[0]}.txt", b"text")
        else:
            fixed[name] = control.get("value", "")
    return fixed, fields


def choose_option(select, texts):
    options = [option for option in select.value_options if option]
    for preferred in PREFERRED_CHOICES:
        if preferred in options:
            return preferred
    if select.multiple:
        return list(select.value)
    return select.value or (texts.random.choice(options) if options and "required" in select.attrib else "")


def read_refusals(response):
    """Return the messages by the name of their field, or by "" if they have none."""
    if response is not None and response.status_code < 400:
        return {}
    refusals = {"": ""}
    if response is not None and is_page(response):
        for wrapper in parse_page(response).find_class("has-error"):
            for control in list_controls(wrapper):
                refusals[control.name] = " ".join(wrapper.text_content().split())
    return refusals
