"""Health, metrics, alerts, checks, test results, and the files for monitoring tools."""
