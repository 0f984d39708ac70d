"""The test results of a served version, and the commands with which CI reports them."""

import shlex

from django.conf import settings
from django.http import HttpResponse
from django.shortcuts import render
from django.utils import timezone
from django.views.decorators.http import require_safe

from console.current_user import get_user
from console.integration import subject
from console.monitoring.charts.history_charts import choose_environment
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Environment, to_version
from registry.monitoring import failed_tests
from registry.monitoring.promises.promise import State
from registry.monitoring.promises.testing import judge_result
from registry.releases import effective_results, pact_status, releases


@require_safe
def show_results(request: PageRequest, slug: str) -> HttpResponse:
    integration = subject.find(slug)
    environment = choose_environment(request, list(Environment.objects.all()))
    release = releases.get_in_force(integration, environment) if environment else None
    newest = integration.in_force or integration.current
    revision = release.revision if release else newest
    assert revision is not None
    results = effective_results.load_version_results(to_version(revision))
    titles = effective_results.list_titles(revision.record, results)
    open_titles = [title for title in titles if title not in results or results[title].outcome != "passed"]
    example_title = shlex.quote(next(iter(open_titles or titles), ""))
    command = ["python", "-m", "integration_registry", "report", slug, "--url", settings.PUBLIC_URL]
    if revision.pk != integration.in_force_id:
        command += ["--version", revision.version]
    open_tests = failed_tests.list_open(integration)
    context = subject.build_head_context(integration, by=get_user(request), tab="monitoring") | {
        "tested_version": revision.version,
        "served_in": environment if release else None,
        "rows": [(title, results.get(title), *_describe_result(results.get(title))) for title in titles],
        "failed_tests": open_tests,
        "may_dismiss": bool(open_tests) and permissions.is_owner(get_user(request), integration),
        "pact_problem": pact_status.find_problem(integration),
        "junit_command": f"{shlex.join(command)} \\\n  --junit report.xml",
        "single_command": f"{shlex.join(command)} \\\n  --scenario {example_title} --passed",
    }
    return render(request, "console/monitoring/report_results.html", context)


def _describe_result(effective: effective_results.EffectiveResult | None) -> tuple[str, str]:
    """Return the mark and a few words."""
    if effective is None:
        return "unset", "No result"
    state, evidence = judge_result(effective, timezone.now())
    if state == State.NOT_KNOWN:
        return "unknown", evidence
    return ("met", "Passed") if state == State.HOLDS else ("attention", "Failed")
