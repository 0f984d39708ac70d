"""The two diagrams of the document. Both come from the exporters, which escape their text."""

from django.utils.html import format_html
from django.utils.safestring import SafeString

from registry.design.record.references import list_references, rename
from registry.document.document_view import DocumentView
from registry.exporting.saga import render_saga_svg
from registry.exporting.topology import render_topology_svg


def draw_svg(view: DocumentView, name: str) -> str:
    """`name` is "topology" or "saga"."""
    systems, teams = map(view.names.get_by_slug, ("systems", "teams"))
    if name == "topology":
        return render_topology_svg(view.record, system_names=systems, team_names=teams)
    return render_saga_svg(rename(view.record, list_references(view.record, "names_system"), systems))


def render_diagram(view: DocumentView, name: str) -> SafeString:
    return format_html(
        '<div class="diagram" id="{}-diagram" tabindex="0" role="group" '
        'aria-label="{} diagram, can be scrolled sideways">{}</div>',
        name,
        name.capitalize(),
        SafeString("" if view.is_on_paper else draw_svg(view, name)),
    )
