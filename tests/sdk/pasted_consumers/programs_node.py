"""The blocks for Node.js as programs."""

BUILDERS = {}
