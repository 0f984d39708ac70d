"""Keeps the import path of the authentication backend that existing sessions refer to, so that their users stay signed
in. Attempts are counted in `accounts.attempts`.
"""

from django.contrib.auth.backends import ModelBackend as CountedSignIn

__all__ = ["CountedSignIn"]
