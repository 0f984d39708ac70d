"""Turns API descriptions into the entries of a reference page."""
