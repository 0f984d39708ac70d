"""Draws one value as the control in which it is typed."""

from django.forms.utils import flatatt
from django.utils.html import format_html, format_html_join
from django.utils.safestring import SafeString

from registry.document.fields import shown_units
from registry.document.fields.text import format_example
from registry.document.nodes import Node
from registry.document.reading import values
from registry.document.reading.drawing import Drawing
from registry.document.reading.field_descriptions import describe_custom_field, describe_field
from registry.document.text.visible_text import describe_invisible


def draw_control(drawing: Drawing, node: Node, blank: str, derived: str, *, has_focus: bool) -> SafeString:
    return format_html(
        '<{0} class="slot" data-address="{1}"{2}>{3}</{0}>',
        "div" if node.spec.kind == "code" else "span",
        node.address,
        values.draw_field_attributes(drawing.view, node, derived),
        _draw_entry(drawing, node, blank, derived, has_focus=has_focus),
    )


def _draw_entry(drawing: Drawing, node: Node, blank: str, derived: str, *, has_focus: bool) -> SafeString:
    spec, names, address = node.spec, drawing.view.names, node.address
    text = names.write(node) if node.typed is None else node.typed
    custom_field = names.find_custom_field(node)
    description = describe_custom_field(node, custom_field) if custom_field else describe_field(node)
    classes = "entry"
    if blank and not text and not derived:
        classes += f" {values.classify_blank(drawing.view, node)}"
    attributes: dict[str, str | bool] = {
        "class": classes,
        "id": f"field-{address}",
        "name": address,
        "aria-label": custom_field.name if custom_field else node.label_in_block,
        "aria-description": description.get("help", ""),
        "aria-invalid": "true" if node.problem else False,
        "aria-describedby": f"problem-{address}" if node.problem else False,
        "autofocus": has_focus,
    }
    if "choices" in description:
        return _draw_select(attributes, dict(description["choices"] + description.get("answers", [])), text, blank)
    unit = shown_units.find_unit(spec, names.write(node) or derived)
    attributes["placeholder"] = (derived.removesuffix(unit).strip() if unit else derived) or blank or False
    if spec.kind in ("prose", "code"):
        attributes["class"] = f"{classes} is-{spec.kind}"
        attributes["rows"] = str(min(max(text.count("\n") + 1, len(text) // 80 + 1), 20))
        attributes["data-language"] = spec.language not in ("", "markdown") and spec.language
        attributes["data-prose"] = spec.language == "markdown"
        control = format_html("<textarea{}>\n{}</textarea>", flatatt(attributes), text)
        if attributes["data-language"]:
            control = format_html('<span class="code-field" id="code-{}">{}</span>', address, control)
    else:
        if spec.suggestions:
            attributes["list"] = f"{drawing.id}-{spec.suggestions}"
        attributes["size"] = str(min(max(len(text or derived or blank or format_example(spec)), 3), 60))
        control = format_html('<input type="text"{} value="{}">', flatatt(attributes), text)
    if unit:
        control += _draw_unit(node, unit, text)
    if invisible_characters := describe_invisible(text):
        control += format_html(' <span class="small soft">{}</span>', invisible_characters)
    return control


def _draw_unit(node: Node, unit: str, text: str) -> SafeString:
    """Whoever types a unit means that one. A form sends the unit that it showed, for a bare number."""
    has_own_unit = text.strip()[-1:].isalpha() or text.endswith(("%", "”"))
    html = format_html('<span class="unit"{}>\N{NO-BREAK SPACE}{}</span>', flatatt({"hidden": has_own_unit}), unit)
    if shown_units.is_time(node.spec):
        html += format_html('<input type="hidden" name="unit.{}" value="{}">', node.address, unit)
    return html


def _draw_select(attributes: dict[str, str | bool], choices: dict[str, str], text: str, blank: str) -> SafeString:
    """Text that is no choice stays until someone changes it."""
    choices = {"": blank or "—", **choices}
    choices.setdefault(text, text)
    options = [(choice, " selected" if choice == text else "", label) for choice, label in choices.items()]
    return format_html(
        "<select{}>{}</select>", flatatt(attributes), format_html_join("", '<option value="{}"{}>{}</option>', options)
    )
