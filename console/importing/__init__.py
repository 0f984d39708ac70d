"""Pages that import a file: upload, preview and confirm."""
