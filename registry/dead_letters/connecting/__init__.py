"""Connects to brokers and their schema registries, and asks them what they have."""
