"""Reads and validates the environment variables that the settings are made from."""
