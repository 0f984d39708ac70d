"""What has overtaken a notice while its e-mail waited. The rows in `kinds` name these functions."""

from django.db.models import Q

from registry.models import Environment, FileFeed, FileRun, Integration, Notice, Release


def describe_release(notice: Notice) -> str:
    releases = Release.objects.filter(_is_in_place(notice)).select_related("revision").order_by("number")
    announced, served = releases.filter(released_at__lte=notice.at).last(), releases.last()
    if announced and served and announced.revision != served.revision:
        return f"Since then, {served.revision.version} was released there."
    return ""


def describe_file(notice: Notice) -> str:
    runs = FileRun.objects.filter(feed__in=FileFeed.objects.filter(_is_in_place(notice)), arrived_at__gt=notice.at)
    if run := runs.order_by("arrived_at").last():
        return f"Since then, a file of {run.contract} has arrived."
    return ""


def _is_in_place(notice: Notice) -> Q:
    """Select the rows of the integration and environment that the notice is about."""
    return Q(integration=notice.get_subject_id(Integration), environment=notice.get_subject_id(Environment))
