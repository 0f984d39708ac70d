"""The inbox, and the rows that it shares with Problems."""
