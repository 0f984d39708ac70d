"""Health, alerts, checks, test results and observed traffic."""
