"""Health checks: whether this process runs, and whether it can handle requests."""

from django.http import HttpRequest, HttpResponse, JsonResponse

from api.problems import problem_response, read_only
from registry.operations import self_check
from registry.operations.self_check import State

CHECKS = ("postgresql", "migrations", "pool", "valkey", "worker", "beat")
"""The parts of the self-check that concern a load balancer. An old backup, for example, makes no request fail."""
NO_STORE = {"Cache-Control": "no-store"}


@read_only
def live(request: HttpRequest) -> HttpResponse:
    """Return 200 if the process responds. Checks no other service, so that their failures don't make a supervisor
    restart this process.
    """
    return JsonResponse({"status": "live"}, headers=NO_STORE)


@read_only
def ready(request: HttpRequest) -> HttpResponse:
    """Return 503 if pages fail. The status is `degraded` if pages work, but other work is slow or waits."""
    results = {name: own_results[0] for name, own_results in self_check.run(*CHECKS).items()}
    codes = {name: result.code or result.state.value for name, result in results.items()}
    if down := [name for name, result in results.items() if result.state is State.DOWN]:
        detail = f"Not ready: {', '.join(down)}."
        return problem_response(request, "not-ready", detail, headers={**NO_STORE, "Retry-After": "5"}, checks=codes)
    is_degraded = any(result.state is State.PROBLEM for result in results.values())
    return JsonResponse({"status": "degraded" if is_degraded else "ready", "checks": codes}, headers=NO_STORE)
