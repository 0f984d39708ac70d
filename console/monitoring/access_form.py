"""The fields that a telemetry server and an Alertmanager share."""

from django import forms
from django.http import QueryDict
from django.shortcuts import get_object_or_404

from console.forms import older_tabs
from console.forms.form_pages import FormData
from registry.models import Alertmanager, Environment, TelemetryServer
from registry.models.monitoring.telemetry import ConnectedServer

CODE = {"autocomplete": "off", "spellcheck": "false"}
"""The attributes of a control for technical text."""


def build_text_area(label: str, help_text: str) -> forms.CharField:
    widget = forms.Textarea(attrs={"rows": 3, "class": "mono", **CODE})
    return forms.CharField(required=False, label=label, help_text=help_text, widget=widget)


class AccessForm(forms.Form):
    url = forms.CharField(label="URL", widget=forms.TextInput(attrs={"inputmode": "url", **CODE}))
    username = forms.CharField(required=False, widget=forms.TextInput(attrs=CODE))
    secret = forms.CharField(
        required=False,
        label="Password or token",
        help_text="Sent as a bearer token if you enter no username. It is stored encrypted, and never shown.",
        widget=forms.PasswordInput(attrs={"autocomplete": "new-password"}),
    )
    removes_secret = forms.BooleanField(required=False, label="Remove the stored password or token")
    tenant = forms.CharField(required=False)
    tenant_header = forms.CharField(required=False, initial="X-Scope-OrgID")
    authority = build_text_area("CA certificate", "In PEM format. If you enter one, no other CA is trusted.")

    GROUPS: tuple[tuple[str, str, tuple[str, ...]], ...] = (
        ("Access", "", ("username", "secret", "removes_secret", "tenant", "tenant_header", "authority")),
    )
    """The title, the text and the fields of each folded part."""

    def __init__(self, server: ConnectedServer | None, posted: QueryDict | None, *, initial: FormData) -> None:
        super().__init__(posted, initial=initial)
        if not (server and server.sealed_secret):
            del self.fields["removes_secret"]

    @staticmethod
    def build_initial(server: ConnectedServer | None) -> FormData:
        return vars(server) | {"secret": older_tabs.mark_secret(server.sealed_secret)} if server else {}

    def list_main_fields(self) -> list[forms.BoundField]:
        folded_names = {name for _, _, names in self.GROUPS for name in names}
        return [field for field in self if field.name not in folded_names]

    def list_groups(self) -> list[tuple[str, str, list[forms.BoundField], bool]]:
        """Return the folded parts, each with whether it is open."""
        groups = []
        for title, text, names in self.GROUPS:
            bound_fields = [self[name] for name in names if name in self.fields]
            is_used = any(field.errors or (field.value() and field.name != "tenant_header") for field in bound_fields)
            groups.append((title, text, bound_fields, is_used))
        return groups


def lock_server[Server: (Alertmanager, TelemetryServer)](
    model: type[Server], environment: Environment
) -> Server | None:
    get_object_or_404(Environment.objects.select_for_update(no_key=True), pk=environment.pk)
    return model.objects.select_for_update(no_key=True).filter(environment=environment).first()


def get_secret(cleaned: FormData) -> str | None:
    """Return the typed secret, "" to remove the stored one, or None to keep it."""
    return cleaned["secret"] or ("" if cleaned.get("removes_secret") else None)
