"""Compares the registry's figures with real traffic: clients call providers that fail in known ways."""
