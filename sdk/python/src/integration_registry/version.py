"""The name and version of this client."""

VERSION = "0.13.0"
SDK = f"integration-registry-sdk-python/{VERSION}"
