"""Imports API descriptions and event schemas, with a module for each format."""
