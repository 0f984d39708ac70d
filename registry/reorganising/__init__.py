"""Moves a system, merges two teams, or hands over what a leaver has, without new signatures (ADR 47)."""
