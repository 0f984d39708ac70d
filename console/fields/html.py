"""Renders controls as HTML. A section has hundreds of controls, and templates would take ten times as long."""

from django.template.loader import render_to_string
from django.utils.html import format_html, format_html_join
from django.utils.safestring import SafeString, mark_safe

from .controls import Control, Field, Group, Items

_NOTHING = mark_safe("")
_AUTOFOCUS = mark_safe(" autofocus")
_CODE = ' class="is-code" data-language="{}" spellcheck="false" autocapitalize="off" autocorrect="off"'
_COUNT = '<span class="count is-{}">{}<span class="visually-hidden"> problems and findings</span></span>'
_NUMBER = mark_safe(' inputmode="numeric" class="is-number"')


def render_control(control: Control) -> SafeString:
    """Render a field with its label, its help, and the place for problems and findings."""
    spec = control.spec
    if control.kind == "yesno":
        label = format_html('<span class="label" id="{}-label">{}</span>', control.id, control.label)
    else:
        tag = format_html(' <span class="tag">{}</span>', spec.language) if spec.language else _NOTHING
        label = format_html('<label for="{}">{}{}</label>', control.id, control.label, tag)
    bounds = format_html(' <span class="nowrap">{}.</span>', control.range) if control.range else _NOTHING
    return format_html(
        '<div class="field is-{} {} {}">{}{}<p class="help" id="{}-help">{}{}{}</p>{}{}{}</div>',
        control.kind,
        spec.size,
        control.hiding_classes,
        label,
        render_input(control),
        control.id,
        spec.help,
        bounds,
        describe_separators(control.kind),
        render_notes(control),
        _render_preview(control) if spec.language == "markdown" else _render_example_button(control),
        format_html_join("", "{}", zip(control.threads)),
    )


def render_cell(control: Control, row: Group, table: Items) -> SafeString:
    """Render a field as a table cell, with its problems and findings. The help is in the column's header."""
    return format_html(
        '<td class="field is-{} {}"><label for="{}">{}<span class="visually-hidden"> of {}</span></label>{}{}</td>',
        control.kind,
        control.spec.size,
        control.id,
        control.label,
        row.label,
        render_input(control, in_cell=True, help_id=f"{table.id}-help-{control.spec.name}"),
        render_notes(control),
    )


def render_fold_head(group: Group, *, is_update: bool = False) -> SafeString:
    """Render the title of a collapsible block, with its first values and its number of findings."""
    swap = mark_safe(' hx-swap-oob="true"') if is_update else _NOTHING
    gist = group.gist if group.count or group.index is not None else mark_safe('<span class="add-word">Add</span>')
    count = format_html(_COUNT, group.worst, group.notes) if group.notes else _NOTHING
    return format_html(
        '<{tag} class="fold-title" id="{id}-fold-title"{swap}>{label}</{tag}>'
        '<span class="gist" id="{id}-fold-gist"{swap}>{gist} {count}</span>',
        tag=group.heading,
        id=group.id,
        swap=swap,
        label=group.label,
        gist=gist,
        count=count,
    )


def describe_separators(kind: str) -> str:
    """Describe how to separate several values in one control."""
    return {"words": " Separate with commas.", "lines": " One per line, or separated with commas."}.get(kind, "")


def render_notes(field: Field) -> SafeString:
    """Render a field's problems and findings. Most fields have none, and skip the template."""
    has_remark = isinstance(field, Control) and (field.fits or field.estimate)
    if field.problem or field.findings or has_remark:
        return render_to_string("console/authoring/edit/notes.html", {"field": field})
    return format_html('<div class="notes" id="{}-notes"></div>', field.id)


def render_input(control: Control, *, in_cell: bool = False, help_id: str = "") -> SafeString:
    """Render only the control. In a table cell, a yes/no field is shown as a menu, too."""
    described_by = f"{help_id or f'{control.id}-help'} {control.id}-notes"
    if control.kind == "choice":
        return _render_select(control, control.choices, "–" if in_cell else "Not stated", described_by)
    if control.kind == "yesno":
        return (
            _render_select(control, control.yes_no, "–", described_by)
            if in_cell
            else _render_radios(control, described_by)
        )
    return (
        _render_textarea(control, described_by, in_cell)
        if control.is_area
        else _render_text_input(control, described_by, in_cell)
    )


def _render_text_input(control: Control, described_by: str, in_cell: bool) -> SafeString:
    has_unit = bool(control.spec.unit) and not in_cell
    described_by = (
        described_by.replace(f" {control.id}-notes", f" {control.id}-unit {control.id}-notes")
        if has_unit
        else described_by
    )
    line = format_html(
        '<input type="text" id="{}" name="{}" value="{}" autocomplete="off"{}{}{} aria-describedby="{}"{}>',
        control.id,
        control.name,
        control.text,
        format_html(' list="known-{}"', control.spec.suggestions) if control.spec.suggestions else _NOTHING,
        _NUMBER if control.kind == "whole" else _NOTHING,
        format_html(' placeholder="e.g. {}"', control.spec.typed_example) if control.spec.example else _NOTHING,
        described_by,
        _AUTOFOCUS if control.focused else _NOTHING,
    )
    if not has_unit:
        return line
    return format_html(
        '<div class="with-unit">{}<span class="unit" id="{}-unit">{}</span></div>', line, control.id, control.spec.unit
    )


def _render_textarea(control: Control, described_by: str, in_cell: bool) -> SafeString:
    # HTML ignores a newline directly after the tag. Without this one, text that starts with a newline would lose it.
    return format_html(
        '<textarea id="{}" name="{}" rows="{}"{}{} aria-describedby="{}"{}>\n{}</textarea>',
        control.id,
        control.name,
        2 if in_cell else control.rows,
        format_html(_CODE, control.spec.language) if control.kind == "code" else _NOTHING,
        format_html(' placeholder="e.g. {}"', control.spec.example)
        if control.spec.example and not in_cell
        else _NOTHING,
        described_by,
        _AUTOFOCUS if control.focused else _NOTHING,
        control.text,
    )


def _render_select(
    control: Control, choices: tuple[tuple[str, str], ...], empty_label: str, described_by: str
) -> SafeString:
    options = format_html_join(
        "",
        '<option value="{}"{}>{}</option>',
        ((value, mark_safe(" selected") if value == control.text else _NOTHING, label) for value, label in choices),
    )
    return format_html(
        '<select id="{}" name="{}" aria-describedby="{}"{}><option value="">{}</option>{}</select>',
        control.id,
        control.name,
        described_by,
        _AUTOFOCUS if control.focused else _NOTHING,
        empty_label,
        options,
    )


def _render_radios(control: Control, described_by: str) -> SafeString:
    choices = (*control.yes_no, ("", "Not stated"))
    buttons = format_html_join(
        "",
        '<label><input type="radio" name="{}" value="{}"{}{}{}><span>{}</span></label>',
        (
            (
                control.name,
                value,
                format_html(' id="{}"', control.id) if index == 0 else _NOTHING,
                mark_safe(" checked") if value == control.text else _NOTHING,
                _AUTOFOCUS if control.focused and index == 0 else _NOTHING,
                label,
            )
            for index, (value, label) in enumerate(choices)
        ),
    )
    return format_html(
        '<div class="three-way" role="radiogroup" aria-labelledby="{}-label" aria-describedby="{}">{}</div>',
        control.id,
        described_by,
        buttons,
    )


def _render_preview(control: Control) -> SafeString:
    return format_html(
        '<div class="note-preview free-text" role="group" aria-label="Preview" hx-post="../notes/preview/"'
        ' hx-params="{}" hx-trigger="intersect once, input delay:400ms from:#{}" hx-target="this"'
        ' hx-swap="innerHTML" hx-sync="this:replace"></div>',
        control.name,
        control.id,
    )


def _render_example_button(control: Control) -> SafeString:
    if not control.spec.example_of or control.is_stated:
        return _NOTHING
    return format_html(
        '<button class="button is-small make" name="act" value="example:{}" hx-post="" hx-target="closest .field"'
        ' hx-swap="outerHTML" hx-sync="closest form:queue all">Generate from the schema</button>',
        control.name,
    )
