"""Files in and out: importers, exporters, and configuration for libraries and monitoring tools. No Django."""
