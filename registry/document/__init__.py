"""Draws a design record as one document, for the page, PDF and Word. See ADR 40."""
