"""Withholds text that is already permanent (ADR 49)."""
