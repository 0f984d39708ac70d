"""Reads a broker until the consumer is stopped, and does what `receive` answers."""
