"""Says which results of a benchmark miss its goal."""
