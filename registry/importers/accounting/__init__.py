"""Checks that an import has lost no text (ADR 55). It shares no code with the readers, and so none of their faults."""
