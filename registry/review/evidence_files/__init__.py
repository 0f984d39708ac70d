"""Evidence for auditors, with a script that verifies it using only Python and a public key."""

from pathlib import Path

SCRIPT = Path(__file__).with_name("check.py")
"""The script that is added to each bundle. It doesn't import any code of the registry."""
