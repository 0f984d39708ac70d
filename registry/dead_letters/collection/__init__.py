"""Reads messages from their sources and stores each one once."""
