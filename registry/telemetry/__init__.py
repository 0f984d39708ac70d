"""Calculates with measured calls, and compares designs with them. It uses neither the database nor the network."""
