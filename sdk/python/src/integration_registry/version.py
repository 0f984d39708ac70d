"""The name and version of this client."""

VERSION = "0.12.0"
SDK = f"integration-registry-sdk-python/{VERSION}"
