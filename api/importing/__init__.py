"""Imports, followed URLs, and the plan for a folder of files."""
