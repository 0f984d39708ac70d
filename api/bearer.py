"""The token in an Authorization header."""


def parse_token(header: str) -> str:
    """Return the token of `Bearer <token>`, or "" for any other header."""
    scheme, _, token = header.strip().partition(" ")
    return token.strip() if scheme.lower() == "bearer" else ""
