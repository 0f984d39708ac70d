"""Servers that the registry calls fail, and its other work has to go on."""
