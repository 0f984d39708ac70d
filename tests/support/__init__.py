"""Tools that run the tests: the command, its plugins, and the migrated database."""
