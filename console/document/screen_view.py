"""What a page adds to the document that PDF and Word print: links, remarks, comments and measurements."""

from functools import cached_property
from typing import Any

from django.template.loader import render_to_string
from django.urls import NoReverseMatch, reverse
from django.utils.safestring import SafeString

from console.document.notes import note_html
from console.monitoring.charts.call_durations import Picture
from registry.document.document_view import DocumentView
from registry.document.nodes import Node


class ScreenView(DocumentView):
    """Any record on a page. `VersionView` adds what only a stored version has."""

    @cached_property
    def duration_pictures(self) -> dict[str, Picture]:
        """The histogram of each contract's call durations, keyed by the address of its timeouts."""
        return {}

    def build_link(self, page: str, *arguments: str) -> str:
        try:
            return reverse(page, args=arguments)
        except NoReverseMatch:
            return ""

    def render_note(self, text: str | None) -> SafeString:
        return note_html(text, self.stored_files)

    def render_remarks(self, context: dict[str, Any]) -> SafeString:
        return render_to_string("console/document/margin.html", context)

    def render_threads(self, block: Node) -> SafeString:
        threads, pending = self.threads_by_block.get(block.address), self.pending_by_block.get(block.address)
        if not threads and not pending:
            return SafeString()
        context = self.page_context | {"view": self, "threads": threads, "pending": pending}
        return render_to_string("console/document/threads.html", context)

    def render_durations(self, block: Node) -> SafeString:
        if block.address not in self.duration_pictures:
            return SafeString()
        context = self.page_context | {"view": self, "node": block, "picture": self.duration_pictures[block.address]}
        return render_to_string("console/document/durations.html", context)

    def render_test_result(self, title: str) -> SafeString:
        effective = (self.scenario_results or {}).get(title)
        is_scenario = any(scenario.title == title for scenario in self.record.testing.scenarios)
        context = {"title": title, "effective": effective, "hides_time": is_scenario and self.shared_test_time}
        return render_to_string("components/scenario_result.html", context)
