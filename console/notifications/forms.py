"""The form of a webhook."""

from typing import Any, NamedTuple

from django import forms

from registry.audit.chat_messages import DISRUPTIONS
from registry.audit.webhook_queue import OFFERED_KINDS, REDRIVE_REPORTS
from registry.models import Team, Webhook


class EventGroup(NamedTuple):
    label: str
    kinds: tuple[str, ...]


GROUPS = {
    "reviews": EventGroup(
        "Reviews: requests, reminders and results",
        ("revision.submitted", "review.changes_requested", "review.reminded", "review.escalated", "revision.approved"),
    ),
    "releases": EventGroup(
        "Releases and rollbacks",
        ("release.published", "release.promoted", "release.rolled_back", "release.schedule_refused", "rollout.started"),
    ),
    "disruptions": EventGroup("Broken contracts and new dead letters", DISRUPTIONS),
    "incidents": EventGroup(
        "Overrides and synthetic checks", ("override.begun", "override.ended", "check.failed", "check.recovered")
    ),
    "redrives": EventGroup("Redrives: requests, questions and results", ("redrive.requested", *REDRIVE_REPORTS)),
}
"""Only the form knows groups. A webhook stores single events, so changing a group changes no subscription."""


class WebhookForm(forms.Form):
    """The URL of a webhook, and the events that are sent to it."""

    name = forms.CharField(max_length=200)
    format = forms.ChoiceField(
        choices=Webhook.Format.choices,
        required=False,
        help_text="Programs get signed CloudEvents. Slack and Teams get a message with a link.",
    )
    url = forms.CharField(
        max_length=2_000,
        label="URL",
        help_text="An https URL on the internet, or any URL in WEBHOOK_NETWORKS. It has to respond with 2xx.",
        widget=forms.TextInput(attrs={"inputmode": "url", "autocomplete": "off", "spellcheck": "false"}),
    )
    team = forms.ModelChoiceField(
        Team.objects.order_by("name"),
        to_field_name="slug",
        required=False,
        empty_label="All teams",
        help_text="Only send the events of this team's integrations.",
    )
    groups = forms.MultipleChoiceField(
        choices=[(name, group.label) for name, group in GROUPS.items()],
        required=False,
        widget=forms.CheckboxSelectMultiple,
        label="Groups of events",
    )
    kinds = forms.MultipleChoiceField(
        choices=list(OFFERED_KINDS.items()), required=False, widget=forms.CheckboxSelectMultiple, label="Also send"
    )
    is_active = forms.BooleanField(required=False, initial=True, label="In use")

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.fields["format"].disabled = bool(self.initial)

    def clean(self) -> dict[str, Any]:
        kinds = set(self.cleaned_data.get("kinds", ()))
        for name in self.cleaned_data.pop("groups", ()):
            kinds.update(GROUPS[name].kinds)
        if not kinds:
            self.add_error("groups", "Choose at least one event.")
        return self.cleaned_data | {"kinds": [kind for kind in OFFERED_KINDS if kind in kinds]}

    def clean_format(self) -> str:
        return self.cleaned_data["format"] or Webhook.Format.CLOUDEVENTS

    @staticmethod
    def build_initial(webhook: Webhook) -> dict[str, Any]:
        initial = {name: getattr(webhook, name) for name in ("name", "format", "url", "team", "is_active")}
        groups = [name for name, group in GROUPS.items() if set(group.kinds) <= set(webhook.kinds)]
        single_kinds = set(webhook.kinds).difference(*(GROUPS[name].kinds for name in groups))
        return initial | {"groups": groups, "kinds": sorted(single_kinds)}
