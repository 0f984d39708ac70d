"""Compares designs with measured traffic. Pure functions, without Django, network or clock."""
