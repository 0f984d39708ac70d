"""Draws the chapters, blocks and values of a sheet."""
