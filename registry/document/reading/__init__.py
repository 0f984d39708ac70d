"""Draws the chapters, blocks, values and controls of a view."""
