"""Marks the differences between two texts: words in prose, and lines in source text."""
