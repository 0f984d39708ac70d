"""Parses, checks and compares the definitions of protocols, such as .proto sources and JSON Schemas. No I/O."""
