"""Tells the owners when something breaks in production, and when it has recovered."""
