"""Imports design documents that people wrote: headings, tables and phrases."""
