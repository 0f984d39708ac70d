"""Starts and stops the synthetic checks of an integration."""

from functools import partial

from django import forms
from django.contrib import messages
from django.http import Http404, HttpResponse, QueryDict
from django.shortcuts import redirect
from django.urls import reverse
from django.views.decorators.http import require_http_methods, require_POST

from console.current_user import get_user
from console.forms import edit_pages, form_pages, older_tabs
from console.forms.form_pages import FormData
from console.integration import subject
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Integration, SyntheticCheck, locks
from registry.monitoring import synthetic_checks

TOKEN = "a token, or a client certificate with its key"  # noqa: S105
HELP = {
    "rest": (
        "sends this request, and compares the response with the contract: status, schema and time",
        "Path",
        "A read-only request, such as /health or /orders/ord_1, with real values instead of placeholders.",
        TOKEN,
    ),
    "graphql": ("sends a query that every GraphQL server answers", "Path", "GraphQL needs none.", TOKEN),
    "grpc": (
        "asks the server's standard health service",
        "Service",
        "Its full name, such as stock.v1.Stock. Leave it empty to check the whole server.",
        TOKEN,
    ),
    "websocket": ("opens a connection and sends a ping", "Path", "Leave it empty to use the base URL.", TOKEN),
    "amqp": (
        "signs in to the broker and checks that the exchange exists. It sends and reads no messages",
        "Broker",
        "The name of a RabbitMQ broker in this environment. Leave it empty if there is only one.",
        "user:password, or a client certificate with its key",
    ),
    "file": (
        "lists the folder, and compares the time of the newest file with the schedule. It opens no files",
        "Folder",
        "Another folder on the same server, such as /staging/out. Leave it empty to use the contract's location.",
        "user:password",
    ),
}
"""For each protocol: what the check does, the label and help of `path`, and what the secret contains."""


class CheckForm(forms.Form):
    path = forms.CharField(required=False, max_length=2_000)
    secret = forms.CharField(required=False, max_length=100)
    fetches_token = forms.BooleanField(
        required=False,
        label="Fetch a token with client credentials",
        widget=forms.CheckboxInput({"data-opens-next": True}),
        help_text="The file then has client_id:client_secret, which goes only to the token endpoint.",
    )
    token_endpoint = forms.CharField(
        required=False,
        max_length=2_000,
        help_text="If the record doesn't name this server, the file needs the URL as its second line.",
    )

    def __init__(
        self, posted: QueryDict | None, *, initial: FormData, target: synthetic_checks.CheckTarget, slug: str
    ) -> None:
        super().__init__(posted, initial=initial)
        _, path_label, path_help, secret_content = HELP[target.protocol]
        self.fields["path"].label = path_label
        self.fields["path"].help_text = path_help
        self.fields["secret"].help_text = (
            f"The name of the file with {secret_content}. An operator puts it in the folder {slug} of CHECK_SECRETS. "
            "Leave it empty if the request needs none."
        )
        if secret_content != TOKEN:
            del self.fields["fetches_token"], self.fields["token_endpoint"]

    def clean(self) -> None:
        if self.cleaned_data.get("fetches_token") and not self.cleaned_data.get("token_endpoint"):
            self.add_error("token_endpoint", "Enter the URL that issues the token.")


@require_http_methods(["GET", "HEAD", "POST"])
def edit(request: PageRequest, slug: str, environment: str, contract: str) -> HttpResponse:
    """Start the check of a contract in one environment, or change what it requests."""
    integration, target = _find_target(request, slug, environment, contract)
    place = f"{contract} in {target.environment.name}"
    overview_url = reverse("integration", args=[slug], query={"environment": environment})

    def submit(fields: FormData) -> HttpResponse:
        if not fields.pop("fetches_token", False):
            fields["token_endpoint"] = ""
        check = synthetic_checks.start(integration, target.environment, contract, **fields, by=get_user(request))
        when = "once it is live" if check.is_paused else "within a minute"
        messages.success(request, f"{place} is checked {when}.")
        return redirect(overview_url)

    def lock(_: FormData) -> synthetic_checks.CheckTarget:
        locks.lock_integration(integration.pk)
        return _find_target(request, slug, environment, contract)[1]

    address = f"URL: {target.request.url}" if target.request else target.why_not
    context = {
        "title": f"Check {place}",
        "lead": f"At intervals, the registry {HELP[target.protocol][0]}. {address}",
        "button": "Save" if target.is_running else "Start the check",
        "crumb": form_pages.Link(integration.name, overview_url),
    }
    form_class = partial(CheckForm, target=target, slug=slug)
    return edit_pages.handle(
        request,
        form_pages.TEMPLATE,
        form_class,
        submit,
        lambda: context,
        row=target,
        build_initial=_build_initial,
        lock=lock,
    )


@require_POST
def stop(request: PageRequest, slug: str, environment: str, contract: str) -> HttpResponse:
    _, target = _find_target(request, slug, environment, contract)
    if target.check:
        synthetic_checks.stop(target.check, by=get_user(request))
    messages.success(request, f"The check of {contract} in {target.environment.name} is stopped.")
    return redirect(reverse("integration", args=[slug], query={"environment": environment}))


def _build_initial(target: synthetic_checks.CheckTarget) -> FormData:
    check = target.check or SyntheticCheck()
    return {
        "path": target.path,
        "secret": check.secret_name,
        "fetches_token": bool(check.token_endpoint),
        "token_endpoint": check.token_endpoint or target.signed_token_endpoint,
        older_tabs.UNSHOWN: target.is_running,
    }


def _find_target(
    request: PageRequest, slug: str, environment: str, contract: str
) -> tuple[Integration, synthetic_checks.CheckTarget]:
    integration = subject.find(slug)
    permissions.require_check_keeper(get_user(request), integration)
    if integration.in_force is None:
        raise Http404("No version is approved yet.")
    target = synthetic_checks.find(integration, environment, contract)
    if target is None:
        raise Http404("This environment has no such contract.")
    return integration, target
