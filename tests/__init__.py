"""The registry's tests.

PYTEST_DONT_REWRITE: this module is imported before support/failure_logs.py asks pytest to rewrite the package.
"""
