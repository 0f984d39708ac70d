"""A badge for README files: whether the newest version can be released in an environment, and if not, why."""

from html import escape

from django.http import HttpRequest, HttpResponse

from api.problems import problem_response, read_only
from registry.models import Environment, Integration
from registry.monitoring import badges
from registry.monitoring.gates import release_checks

GOOD, BAD = "#1a7f37", "#cf222e"
CHARACTER_WIDTH = 6.6
MARGIN = 12


@read_only
def badge(request: HttpRequest, slug: str, environment: str) -> HttpResponse:
    """Return the badge as SVG. The key in the URL replaces a token, because README files are read without one."""
    if not badges.is_key(request.GET.get("key", ""), slug, environment):
        fix = "Copy the URL from the Monitoring page again."
        return problem_response(request, "not-found", "There is no badge with this key.", fix=fix)
    integration = Integration.objects.select_related("current", "in_force").filter(slug=slug).first()
    target_environment = Environment.objects.select_related("promoted_from").filter(slug=environment).first()
    if integration is None or target_environment is None or integration.current is None:
        return problem_response(request, "not-found", "The integration or environment no longer exists.")
    checks = release_checks.check_release(integration, integration.current, target_environment)
    failed = [check.name.replace("_", " ") for check in checks if check.state == "failed"]
    version = integration.current.version
    state = f"{version} blocked: {', '.join(failed)}" if failed else f"{version} can be released"
    image = draw(target_environment.name, state, BAD if failed else GOOD)
    # Proxies such as GitHub's keep images for as long as they may.
    return HttpResponse(image, content_type="image/svg+xml", headers={"Cache-Control": "public, max-age=60"})


def draw(name: str, state: str, color: str) -> str:
    """Return an image with a name and a state."""
    name_width, state_width = (round(len(text) * CHARACTER_WIDTH + MARGIN) for text in (name, state))
    name, state = escape(name), escape(state)
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{name_width + state_width}" height="20" role="img">'
        f"<title>{name}: {state}</title>"
        f'<rect width="{name_width + state_width}" height="20" rx="3" fill="{color}"/>'
        f'<path d="M3 0h{name_width - 3}v20H3a3 3 0 0 1-3-3V3a3 3 0 0 1 3-3z" fill="#57606a"/>'
        '<g fill="#fff" font-family="Verdana,Geneva,DejaVu Sans,sans-serif" font-size="11" text-anchor="middle">'
        f'<text x="{name_width / 2}" y="14" textLength="{name_width - MARGIN}">{name}</text>'
        f'<text x="{name_width + state_width / 2}" y="14" textLength="{state_width - MARGIN}">{state}</text></g></svg>'
    )
