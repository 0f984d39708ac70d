"""The manual lists every field of the record."""

from server import record_reference
from server.places import PROJECT


def test_reference_of_record_fields_is_current() -> None:
    page = (PROJECT / record_reference.PAGE).read_text(encoding="utf-8")
    assert page == record_reference.build_page(), "run .venv/bin/python -m server.references"
