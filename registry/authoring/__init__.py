"""Authoring of design records: drafts, imports, labels, lists, and the index that searches use."""
