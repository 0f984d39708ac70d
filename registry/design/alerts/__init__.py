"""The alerts that follow from a record, and who gets each. Their PromQL is in `registry.monitoring.rendering`."""
