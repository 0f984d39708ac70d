"""The pages on which the document is written and read. `registry.document` draws it."""
