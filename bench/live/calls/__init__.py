"""Measures what the SDKs add to a call."""
