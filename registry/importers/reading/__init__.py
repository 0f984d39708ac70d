"""Turns uploaded files, archives and folders into text or data, before any format's importer reads them."""
