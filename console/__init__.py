"""The pages. A view parses a request, reads models or calls one service, and renders a template."""
