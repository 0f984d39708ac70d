"""The name and version of this client."""

VERSION = "0.8.0"
SDK = f"integration-registry-sdk-python/{VERSION}"
