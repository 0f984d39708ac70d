"""Builds the form of a section: controls with the typed text, and their problems and findings."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from django.utils.safestring import SafeString

from console import policy_picture
from registry.design.definitions import bodies, schemas
from registry.design.record import pointers
from registry.design.record.base import Part
from registry.design.record.contracts import Contract
from registry.design.record.findings import Finding, Problem
from registry.telemetry.estimates import Estimate

from .controls import Control, Field, Group, Items, ListMessage
from .specs import Spec, get_section_spec, get_specs
from .text import OPEN, ParsedSection, Text, build_item_title


@dataclass(frozen=True, slots=True)
class FieldState:
    """The state of the fields by their names: problems, findings, the focus, and the last action's result."""

    problems: Mapping[str, Problem]
    findings: Mapping[str, tuple[Finding, ...]]
    focus: str = ""
    list_messages: Mapping[str, ListMessage] | None = None
    estimates: Mapping[str, Estimate] | None = None
    threads: Mapping[str, Sequence[SafeString]] | None = None
    """Like the estimates, by pointer."""


def build_form(
    section: str,
    text: Text,
    parsed: ParsedSection,
    findings: Sequence[Finding] = (),
    *,
    focus: str = "",
    list_messages: Mapping[str, ListMessage] | None = None,
    estimates: Sequence[Estimate] = (),
    threads: Mapping[str, Sequence[SafeString]] | None = None,
) -> Group | Items:
    """Build the form of a section. `parsed` is the parsed `text`, which is needed to find the fields of findings."""
    findings_by_name = locate_findings(section, parsed.value, findings)
    problems = {_build_control_name(problem.location) or section: problem for problem in reversed(parsed.problems)}
    # Invalid values were left out before the rules ran, so a finding that such a value is missing is dropped.
    findings_by_name = {
        name: field_findings for name, field_findings in findings_by_name.items() if name not in problems
    }
    estimates_by_pointer = {estimate.pointer: estimate for estimate in estimates}
    notes = FieldState(problems, findings_by_name, focus, list_messages, estimates_by_pointer, threads)
    with schemas.limit_validation():
        root = _build_field(get_section_spec(section), text, parsed.value, section, section, notes)
    if isinstance(root, Control):
        raise TypeError(f"{section} is not a section")
    return root


def locate_findings(section: str, value: Any, findings: Sequence[Finding]) -> dict[str, tuple[Finding, ...]]:
    """Return the findings of a section by the name of the field beside which they belong."""
    names_by_pointer = dict(_walk_pointers(get_section_spec(section), value, section, section))
    findings_by_name: dict[str, tuple[Finding, ...]] = {}
    for finding in findings:
        if finding.section == section:
            name = _find_nearest(finding.path, names_by_pointer) or section
            findings_by_name[name] = (*findings_by_name.get(name, ()), finding)
    return findings_by_name


def find_focus(section: str, value: Any, pointer: str) -> str:
    """Return the field to focus for `pointer`, or the nearest one that can have the focus."""
    spec = get_section_spec(section)
    name = _find_nearest(pointer, dict(_walk_pointers(spec, value, section, section))) or section
    spec = _find_spec(spec, name)
    while spec.kind == "group":
        spec = get_specs(spec.inner)[0]
        name = f"{name}.{spec.name}"
    return f"{name}.add" if spec.kind == "items" else name


def find_control(section: str, value: Any, pointer: str) -> tuple[Spec, str] | None:
    """Return the field at exactly this pointer and its control's name, or None if it does not take a single value."""
    spec = get_section_spec(section)
    name = dict(_walk_pointers(spec, value, section, section)).get(pointer)
    if name is None:
        return None
    spec = _find_spec(spec, name)
    return None if spec.kind in ("group", "items") else (spec, name)


def _find_spec(spec: Spec, name: str) -> Spec:
    """Descend from a section to the field with this name."""
    for step in name.split(".")[1:]:
        spec = (
            replace(spec, kind="group")
            if step.isdigit()
            else next(child for child in get_specs(spec.inner) if child.name == step)
        )
    return spec


def _build_control_name(location: tuple[int | str, ...]) -> str:
    steps = location[:-1] if location and isinstance(location[-1], int) else location
    return ".".join(str(step) for step in steps)


def _walk_pointers(spec: Spec, value: Any, name: str, pointer: str) -> Iterator[tuple[str, str]]:
    """Yield each pointer below `value` with the name of its form field."""
    yield pointer, name
    if spec.kind == "group":
        for child in get_specs(spec.inner):
            yield from _walk_pointers(
                child, getattr(value, child.name), f"{name}.{child.name}", f"{pointer}.{child.name}"
            )
    elif spec.kind == "items":
        group = replace(spec, kind="group")
        for index, (step, item) in enumerate(zip(pointers.list_item_steps(value), value, strict=True)):
            yield from _walk_pointers(group, item, f"{name}.{index}", pointer + step)


def _find_nearest(pointer: str, names_by_pointer: Mapping[str, str]) -> str | None:
    """Return the field at `pointer`, or else the nearest one that contains it."""
    try:
        steps = pointers.split(pointer)
    except ValueError:
        return None
    for end in range(len(steps), 0, -1):
        prefix = "".join(
            step if step.startswith("[") or not index else f".{step}" for index, step in enumerate(steps[:end])
        )
        if prefix in names_by_pointer:
            return names_by_pointer[prefix]
    return None


def _build_field(spec: Spec, text: Text, value: Any, name: str, pointer: str, notes: FieldState) -> Field:
    problem = notes.problems.get(name)
    findings = notes.findings.get(name, ())
    if isinstance(text, dict):
        return _build_group(spec, text, value, name, pointer, notes)
    if isinstance(text, list):
        items = tuple(_build_items(spec, text, value, name, pointer, notes))
        last_action = (notes.list_messages or {}).get(name)
        return Items(spec, name, pointer, items, findings, problem, last_action, notes.focus == f"{name}.add")
    estimate = (notes.estimates or {}).get(pointer)
    # Custom fields and attachments have their own layouts, without a place for comments.
    has_place = not name.startswith(("overview.custom_fields", "attachments"))
    threads = tuple((notes.threads or {}).get(pointer, ())) if has_place else ()
    return Control(
        spec, name, pointer, text, problem, findings, notes.focus == name, estimate=estimate, threads=threads
    )


def _build_group(spec: Spec, text: Mapping[str, Text], value: Any, name: str, pointer: str, notes: FieldState) -> Group:
    return Group(
        spec,
        name,
        pointer,
        _build_fields(spec, text, value, name, pointer, notes),
        notes.findings.get(name, ()),
        notes.problems.get(name),
        open_text=str(text.get(OPEN, "")),
        has_focus=notes.focus.startswith((f"{name}.", f"{name}:")),
        act_focused=notes.focus.removeprefix(f"{name}:") if notes.focus.startswith(f"{name}:") else "",
    )


def _build_fields(
    spec: Spec, text: Mapping[str, Text], value: Any, name: str, pointer: str, notes: FieldState
) -> tuple[Field, ...]:
    valid_example = _find_valid_example(value)
    children = [
        _build_field(
            child,
            text[child.name],
            getattr(value, child.name),
            f"{name}.{child.name}",
            f"{pointer}.{child.name}",
            notes,
        )
        for child in get_specs(spec.inner)
    ]
    if isinstance(value, Contract):
        children = [
            replace(field, picture=policy_picture.draw(value))
            if isinstance(field, Group) and field.spec.name == "policy"
            else field
            for field in children
        ]
    return tuple(
        replace(field, fits=True) if isinstance(field, Control) and field.spec.name == valid_example else field
        for field in children
    )


def _find_valid_example(part: Part) -> str:
    """Return the name of an example field whose value is valid for its schema, or an empty string if there is none."""
    if not isinstance(part, bodies.WITH_JSON):
        return ""
    pair = bodies.get_body(part)
    comparison = bodies.validate_example(pair)
    return pair.example_field if comparison is not None and comparison.fits else ""


def _build_items(
    spec: Spec, texts: Sequence[Text], values: Sequence[Part], name: str, pointer: str, notes: FieldState
) -> Iterator[Group]:
    inner = spec.inner
    values = [*values, *[inner()] * (len(texts) - len(values))]
    for index, (text, value, step) in enumerate(zip(texts, values, pointers.list_item_steps(values), strict=False)):
        if not isinstance(text, dict):
            continue
        group = _build_group(replace(spec, kind="group"), text, value, f"{name}.{index}", pointer + step, notes)
        yield replace(group, title=build_item_title(inner, text, index), index=index, is_last=index == len(texts) - 1)
