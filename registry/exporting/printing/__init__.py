"""Typesets the page of a record as PDF and Word. Its chapters come from `registry.document`, through the cover."""
