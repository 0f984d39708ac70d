"""The pages for withholding a text."""
