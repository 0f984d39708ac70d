"""Java's and Spring's blocks as programs."""

BUILDERS = {}
