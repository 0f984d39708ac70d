"""Comparisons of two records, with their verdicts."""
