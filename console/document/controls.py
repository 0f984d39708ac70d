"""Draws one value as the control in which it is typed."""

from django.forms.utils import flatatt
from django.utils.html import format_html, format_html_join
from django.utils.safestring import SafeString

from console.document.drawing import Drawing
from console.document.nodes import Node
from console.text.visible_text import describe_invisible

_NAMES_WITH_EFFECTS = ("path", "delays_ms", "idempotency_header")


def draw_control(drawing: Drawing, node: Node, question: str = "", derived: str = "") -> SafeString:
    spec, names, address = node.spec, drawing.sheet.names, node.address
    text = names.write(node) if node.typed is None else node.typed
    custom_field = names.find_custom_field(node)
    classes = "entry"
    if address in drawing.sheet.defaults:
        classes += " is-default"
    if question and not text and not derived:
        classes += " is-blank"
        drawing.blank_addresses.add(address)
    attributes: dict[str, str | bool] = {
        "class": classes,
        "id": f"field-{address}",
        "name": address,
        "aria-label": custom_field.name if custom_field else node.label_in_block,
        "aria-description": custom_field.description if custom_field else _write_help(node),
        "aria-invalid": "true" if node.problem else False,
        "aria-describedby": f"problem-{address}" if node.problem else False,
        "autofocus": drawing.claim_focus(node),
        "data-saved-on-leaving": _is_saved_on_leaving(node),
    }
    if custom_field and custom_field.kind == "choice":
        return _draw_select(attributes, {choice: choice for choice in custom_field.choices}, text, question)
    if spec.kind in ("choice", "yesno"):
        return _draw_select(attributes, dict(spec.choices) or {"yes": "Yes", "no": "No"}, text, question)
    attributes["placeholder"] = derived.removesuffix(spec.unit).strip() or question or False
    if spec.kind in ("prose", "code"):
        attributes["rows"] = "1" if spec.kind == "prose" else "6"
        attributes["data-language"] = spec.language not in ("", "markdown") and spec.language
        control = format_html("<textarea{}>\n{}</textarea>", flatatt(attributes), text)
        if attributes["data-language"]:
            control = format_html('<span class="code-field" id="code-{}">{}</span>', address, control)
    else:
        if spec.suggestions:
            drawing.option_kinds.add(spec.suggestions)
            attributes |= {"list": f"{drawing.id}-{spec.suggestions}", "data-takes-several": spec.is_list}
        attributes["size"] = str(min(max(len(text or derived or question or spec.typed_example), 3), 60))
        control = format_html('<input type="text"{} value="{}">', flatatt(attributes), text)
    if spec.unit and not text.strip()[-1:].isalpha() and not text.endswith("%"):
        control += format_html("\N{NO-BREAK SPACE}{}", spec.unit)
    if invisible_characters := describe_invisible(text):
        control += format_html(' <span class="small soft">{}</span>', invisible_characters)
    return control


def _draw_select(attributes: dict[str, str | bool], choices: dict[str, str], text: str, question: str) -> SafeString:
    """Text that is no choice stays until someone changes it."""
    choices = {"": question or "—", **choices}
    choices.setdefault(text, text)
    options = [(choice, " selected" if choice == text else "", label) for choice, label in choices.items()]
    return format_html(
        "<select{}>{}</select>", flatatt(attributes), format_html_join("", '<option value="{}"{}>{}</option>', options)
    )


def _is_saved_on_leaving(node: Node) -> bool:
    """Half a name is never saved, because other values would follow it."""
    is_key = node.parent is not None and node.spec.name == node.parent.spec.inner.KEY
    return is_key or bool(node.spec.suggestions) or node.spec.name in _NAMES_WITH_EFFECTS


def _write_help(node: Node) -> str:
    spec = node.spec
    if spec.kind in ("choice", "yesno", "code") or spec.suggestions or not spec.example:
        return spec.help
    return f"{spec.help} For example: {spec.typed_example}".strip()
