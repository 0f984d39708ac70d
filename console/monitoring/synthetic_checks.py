"""Starts and stops the synthetic checks of an integration."""

from http import HTTPStatus

from django.contrib import messages
from django.http import Http404, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_http_methods

from console import subject
from console.current_user import get_user
from console.error_pages import get_status, list_problems
from console.requests import PageRequest
from registry.access import permissions
from registry.design.record.findings import Problem
from registry.services.monitoring import synthetic_checks
from registry.support.errors import DomainError

TOKEN = "a token, or a client certificate with its key"  # noqa: S105
HELP = {
    "rest": (
        "sends this request, and compares the response with the contract: status, schema and time",
        "Path",
        "A request that only reads, such as /health or /orders/ord_1, with values instead of braces.",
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


@require_http_methods(["GET", "HEAD", "POST"])
def edit(request: PageRequest, slug: str, environment: str, contract: str) -> HttpResponse:
    """Start the check of a contract in one environment, change what it requests, or stop it."""
    by = get_user(request)
    integration = subject.find(slug)
    permissions.require_check_keeper(by, integration)
    if integration.in_force is None:
        raise Http404("No version is approved yet.")
    target = synthetic_checks.find(integration, environment, contract)
    if target is None:
        raise Http404("The approved version has no such contract in this environment.")
    path = target.path
    secret = target.check.secret if target.check else ""
    problems: list[Problem] = []
    status = HTTPStatus.OK
    if request.method == "POST":
        path = request.POST.get("path", "")
        secret = request.POST.get("secret", "")
        try:
            if request.POST.get("act") == "stop" and target.check:
                synthetic_checks.stop(target.check, by=by)
                messages.success(request, f"The check of {contract} in {target.environment.name} is stopped.")
            else:
                synthetic_checks.start(integration, target.environment, contract, path=path, secret=secret, by=by)
                messages.success(request, f"{contract} in {target.environment.name} is checked within a minute.")
        except DomainError as error:
            problems, status = list_problems(error), get_status(error)
        else:
            return redirect(f"{reverse('monitoring', args=[slug])}#checks")
    context = subject.build_head_context(integration, by=by, tab="monitoring") | {
        "target": target,
        "help": dict(zip(("does", "label", "path", "secret"), HELP[target.protocol], strict=True)),
        "path": path,
        "secret": secret,
        "problems": {problem.path: problem for problem in problems},
    }
    return render(request, "console/monitoring/synthetic_check.html", context, status=status)
