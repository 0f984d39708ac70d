"""The two diagrams of the document. Both come from the exporters, which escape their text."""

from django.utils.html import format_html
from django.utils.safestring import SafeString

from console.document.sheet import Sheet
from registry.design.writing.renames import replace_names
from registry.formats.exporters.saga import render_saga_svg
from registry.formats.exporters.topology import render_topology_svg


def draw_svg(sheet: Sheet, name: str) -> str:
    """`name` is "topology" or "saga"."""
    systems, teams = map(sheet.names.get_by_slug, ("systems", "teams"))
    if name == "topology":
        return render_topology_svg(sheet.record, system_names=systems, team_names=teams)
    return render_saga_svg(replace_names(sheet.record, ("saga.orchestrator", "saga.steps.*.service"), systems))


def render_diagram(sheet: Sheet, name: str) -> SafeString:
    return format_html(
        '<div class="diagram" id="{}-diagram" tabindex="0" role="group" '
        'aria-label="{} diagram, can be scrolled sideways">{}</div>',
        name,
        name.capitalize(),
        SafeString("" if sheet.is_on_paper else draw_svg(sheet, name)),
    )
