"""The REST API. It parses a request, reads models or calls one service, and responds."""
