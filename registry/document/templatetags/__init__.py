"""The tags of the document's templates. The console's pages may use them too."""
