"""The manual, served from the Markdown files that come with the registry."""
