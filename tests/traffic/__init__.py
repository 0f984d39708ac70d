"""The traffic itself judges the figures: real clients call providers that fail in known ways."""
