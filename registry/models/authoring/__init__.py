"""Integrations, their versions, and what is kept or indexed with them."""
