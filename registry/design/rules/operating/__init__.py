"""Rules for running an integration: service levels, monitoring and tests."""
