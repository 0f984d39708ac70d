"""The two diagrams of the document. Both come from the exporters, which escape their text."""

from django.utils.html import format_html
from django.utils.safestring import SafeString

from console.document.sheet import Sheet
from registry.design.writing.renames import replace_names
from registry.formats.exporters.saga import render_saga_svg
from registry.formats.exporters.topology import render_topology_svg


def render_topology(sheet: Sheet) -> SafeString:
    systems, teams = map(sheet.names.get_by_slug, ("systems", "teams"))
    return _add_frame("Topology", render_topology_svg(sheet.record, system_names=systems, team_names=teams))


def render_saga(sheet: Sheet) -> SafeString:
    places = ("saga.orchestrator", "saga.steps.*.service")
    return _add_frame("Saga", render_saga_svg(replace_names(sheet.record, places, sheet.names.get_by_slug("systems"))))


def _add_frame(title: str, svg: str) -> SafeString:
    return format_html(
        '<div class="diagram" id="{}-diagram" tabindex="0" role="group" '
        'aria-label="{} diagram, can be scrolled sideways">{}</div>',
        title.lower(),
        title,
        SafeString(svg),
    )
