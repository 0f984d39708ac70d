"""Rules that compare integrations, and the effects of a change on the others."""
