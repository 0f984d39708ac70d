"""Compares what a form showed with what is stored now. The form's ETag has one hash for each field."""

import hashlib
import json
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

from django import forms
from django.utils.choices import flatten_choices

from registry.design.phrases import join_words

ETAG = "etag"
UNSHOWN = "unshown"
"""The key in a form's `initial` for what saving changes although no field shows it."""


@dataclass
class EditConflict:
    changed_labels: list[str] = field(default_factory=list)
    replaced_entries: list[tuple[str, str]] = field(default_factory=list)
    """The label and the typed text of each field that both people changed."""
    secret_labels: list[str] = field(default_factory=list)
    """Typed passwords are never sent back."""
    merged_values: dict[str, Any] = field(default_factory=dict)

    @property
    def subject(self) -> str:
        labels = [f"“{label}”" for label in self.changed_labels]
        return join_words(labels) if labels else "this form"


def build_etag(form: forms.BaseForm) -> str:
    hashes = [_hash(control.name, _get_stored(control)) for control in form.visible_fields()]
    return " ".join([*hashes, _hash(UNSHOWN, form.initial.get(UNSHOWN))])


def add_etag[Form: forms.BaseForm](form: Form) -> Form:
    widget = forms.HiddenInput({"id": False})  # A page may have several forms.
    form.fields[ETAG] = forms.CharField(widget=widget, required=False, initial=build_etag(form))
    return form


def find_conflict(form: forms.BaseForm) -> EditConflict | None:
    """Return what others have changed since the form was shown, or None.

    `form` is bound to what was sent, and its initial values are those stored now.
    """
    shown_hashes = (form[ETAG].data or "").split()
    conflict = EditConflict(merged_values={ETAG: form[ETAG].initial})
    for control in form.visible_fields():
        name, label = control.name, str(control.label)
        stored, typed = _get_stored(control), control.value()
        is_secret = control.widget_type == "password"
        if is_secret and typed:
            conflict.secret_labels.append(label)
        # Nobody else has changed this field, or both have entered the same.
        if _hash(name, stored) in (*shown_hashes, _hash(name, typed)):
            conflict.merged_values[name] = typed
            continue
        conflict.changed_labels.append(label)
        conflict.merged_values[name] = stored
        if not is_secret and _hash(name, typed) not in shown_hashes:
            conflict.replaced_entries.append((label, _describe_entry(control)))
    if conflict.changed_labels or _hash(UNSHOWN, form.initial.get(UNSHOWN)) not in shown_hashes:
        return conflict
    return None


def mark_secret(sealed_secret: bytes | memoryview | str | None) -> str:
    """Return the initial value of a password field. It changes with the stored secret, and is never shown."""
    if not sealed_secret:
        return ""
    sealed_bytes = sealed_secret.encode() if isinstance(sealed_secret, str) else sealed_secret
    return hashlib.sha256(sealed_bytes).hexdigest()


def _get_stored(control: forms.BoundField) -> Any:
    return control.field.prepare_value(control.initial)


def _describe_entry(control: forms.BoundField) -> str:
    if control.widget_type == "checkbox":
        return "Yes" if control.value() else "No"
    choices: Iterable[tuple[Any, Any]] = flatten_choices(getattr(control.field.widget, "choices", ()))
    labels = {str(key): str(label) for key, label in choices}
    return ", ".join(labels.get(text, text) for text in _list_texts(control.value()) or [""])


def _hash(name: str, content: Any) -> str:
    return hashlib.sha256(json.dumps([name, _list_texts(content)]).encode()).hexdigest()[:16]


def _list_texts(content: Any) -> list[str]:
    """Return the same texts for a stored value and for what a browser sends back for it."""
    if content is None or content is False or content == "":
        return []
    if isinstance(content, list | tuple | set | frozenset):
        return sorted(map(str, content))
    return [str(content).replace("\r\n", "\n").strip()]
