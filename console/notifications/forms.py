"""The form of a webhook."""

from typing import Any

from django import forms

from registry.models import Team, Webhook
from registry.services.audit.webhook_queue import KINDS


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
    kinds = forms.MultipleChoiceField(
        choices=list(KINDS.items()),
        error_messages={"required": "Choose at least one event."},
        widget=forms.CheckboxSelectMultiple,
        label="Events",
    )
    is_active = forms.BooleanField(required=False, initial=True, label="In use")

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.fields["format"].disabled = bool(self.initial)

    def clean_format(self) -> str:
        return self.cleaned_data["format"] or Webhook.Format.CLOUDEVENTS

    @staticmethod
    def build_initial(webhook: Webhook) -> dict[str, Any]:
        return {name: getattr(webhook, name) for name in ("name", "format", "url", "team", "kinds", "is_active")}
