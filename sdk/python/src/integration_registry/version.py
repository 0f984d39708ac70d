"""The name and version of this client."""

VERSION = "0.11.0"
SDK = f"integration-registry-sdk-python/{VERSION}"
