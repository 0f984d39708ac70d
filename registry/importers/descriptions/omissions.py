"""Reports the details of operations that a record has no fields for, in one note for each kind."""

from ..base import Path
from ..coercion import as_dict, as_text, to_line
from ..reading.source import Source
from ..report import ImportReport
from .paths import Operation

PARAMETERS = "Limits, defaults, formats and allowed values of parameters are only in the API description"
HEADERS = "Response headers are only in the API description"
_PLAIN_KEYWORDS = {"type", "title", "description", "example", "examples"}


class Omissions:
    """Collects the names of what is omitted, each with its first location."""

    def __init__(self, source: Source) -> None:
        self.source = source
        self.parameters: dict[str, Path] = {}
        self.headers: dict[str, Path] = {}

    def add(self, operation: Operation) -> None:
        for parameter in operation.list_parameters(self.source):
            schema = as_dict(self.source.follow(parameter.get("schema")))
            if schema.keys() - _PLAIN_KEYWORDS or "content" in parameter:
                self.parameters.setdefault(as_text(parameter.get("name")), (*operation.path, "parameters"))
        for status, response in as_dict(self.source.follow(operation.value.get("responses"))).items():
            for name in as_dict(as_dict(self.source.follow(response)).get("headers")):
                self.headers.setdefault(name, (*operation.path, "responses", status, "headers"))

    def report_to(self, report: ImportReport) -> None:
        for sentence, locations in ((PARAMETERS, self.parameters), (HEADERS, self.headers)):
            if names := to_line(", ".join(locations)):
                report.note_skipped(next(iter(locations.values())), f"{sentence}: {names}.")
