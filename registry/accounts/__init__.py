"""User accounts: sign-in, tokens and delegations."""
