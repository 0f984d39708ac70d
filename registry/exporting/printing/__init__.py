"""Typesets the page of a record as PDF and Word. Its chapters come from the console, through the cover."""
