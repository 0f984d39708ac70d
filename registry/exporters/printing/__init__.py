"""The document on pages: PDF and Word, both with the text of the Markdown export."""
