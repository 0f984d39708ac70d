"""What has overtaken a notice while its e-mail waited."""

from urllib.parse import parse_qs, urlsplit

from registry.models import FileFeed, FileRun, Notice, Release
from registry.support.page_paths import find_integration_slug


def describe(notice: Notice) -> str:
    environments = parse_qs(urlsplit(notice.url).query).get("environment", [])
    place = {"integration__slug": find_integration_slug(notice.url) or "", "environment__slug__in": environments}
    if notice.kind == "release.rolled_back":
        releases = Release.objects.filter(**place).select_related("revision").order_by("number")
        announced, served = releases.filter(released_at__lte=notice.at).last(), releases.last()
        if announced and served and announced.revision != served.revision:
            return f"Since then, {served.revision.version} was released there."
    if notice.kind == "file.late":
        runs = FileRun.objects.filter(feed__in=FileFeed.objects.filter(**place), arrived_at__gt=notice.at)
        if run := runs.order_by("arrived_at").last():
            return f"Since then, a file of {run.contract} has arrived."
    return ""
