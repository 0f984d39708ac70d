"""Reads telemetry, compares it with the designs, and turns differences into drafts."""
