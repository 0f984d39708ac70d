"""Lists the installed Python packages with their licences, as a software bill of materials in CycloneDX 1.6."""

import argparse
import json
import re
from importlib import metadata
from typing import Any

from server.cli import read_version
from server.places import IS_INSTALLED, PROJECT

OWN_PACKAGE = "integration-registry"


def read_locked_names() -> set[str]:
    """Return the names of the packages that the registry needs to run."""
    lock = (PROJECT / "requirements" / "embedded.txt").read_text("utf-8")
    return set(re.findall(r"^([a-z0-9-]+)(?:\[.*\])?==", lock, re.MULTILINE))


def list_packages() -> dict[str, metadata.Distribution]:
    """Return the packages by name. In a checkout, those for tests are left out."""
    installed = {_normalize_name(package.name): package for package in metadata.distributions()}
    names = installed.keys() - {OWN_PACKAGE} if IS_INSTALLED else installed.keys() & read_locked_names()
    return {name: installed[name] for name in sorted(names)}


def get_license(package: metadata.Distribution) -> str:
    """Return the licence as the package states it."""
    get_all = package.metadata.get_all
    short = [text for text in get_all("License") or () if 0 < len(text) < 60 and text != "Dual License"]
    classified = [
        classifier.rpartition(" :: ")[2]
        for classifier in get_all("Classifier") or ()
        if classifier.startswith("License ::")
    ]
    return ", ".join(get_all("License-Expression") or short or classified) or "not stated"


def build_document() -> dict[str, Any]:
    installed = list_packages()
    application = {
        "type": "application",
        "name": OWN_PACKAGE,
        "version": read_version(),
        "licenses": [{"expression": "Apache-2.0"}],
    }
    return {
        "bomFormat": "CycloneDX",
        "specVersion": "1.6",
        "version": 1,
        "metadata": {"component": application},
        "components": [_build_component(name, package) for name, package in installed.items()],
    }


def _build_component(name: str, package: metadata.Distribution) -> dict[str, Any]:
    is_spdx = "License-Expression" in package.metadata
    return {
        "type": "library",
        "name": name,
        "version": package.version,
        "purl": f"pkg:pypi/{name}@{package.version}",
        "licenses": [{"expression": get_license(package)} if is_spdx else {"license": {"name": get_license(package)}}],
    }


def _normalize_name(name: str) -> str:
    return re.sub(r"[-_.]+", "-", name).lower()


if __name__ == "__main__":
    argparse.ArgumentParser(prog=f"{OWN_PACKAGE} sbom", description=__doc__).parse_args()
    print(json.dumps(build_document(), indent=2))
