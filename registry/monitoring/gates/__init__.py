"""Whether a version can be released, or an integration retired."""
