"""Requests to other servers, within the networks that the operator allows."""
