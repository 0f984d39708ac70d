"""Reads the requests and answers of a contract for which "Retry queries, never mutations" is signed."""
