"""Brokers, sources, dead letters and redrives."""
