"""Lists the installed Python packages with their licences, as a software bill of materials in CycloneDX 1.6."""

import argparse
import json
import re
from importlib import metadata
from typing import Any

from server.cli import version
from server.places import IS_INSTALLED, PROJECT

OWN = "integration-registry"


def locked() -> set[str]:
    """Return the names of the packages that the registry needs to run."""
    lock = (PROJECT / "requirements" / "embedded.txt").read_text("utf-8")
    return set(re.findall(r"^([a-z0-9-]+)(?:\[.*\])?==", lock, re.MULTILINE))


def packages() -> dict[str, metadata.Distribution]:
    """Return the packages by name. In a checkout, those for tests are left out."""
    found = {_normal(each.name): each for each in metadata.distributions()}
    wanted = found.keys() - {OWN} if IS_INSTALLED else found.keys() & locked()
    return {name: found[name] for name in sorted(wanted)}


def licence(package: metadata.Distribution) -> str:
    """Return the licence as the package states it."""
    stated = package.metadata.get_all
    short = [each for each in stated("License") or () if 0 < len(each) < 60 and each != "Dual License"]
    classified = [each.rpartition(" :: ")[2] for each in stated("Classifier") or () if each.startswith("License ::")]
    return ", ".join(stated("License-Expression") or short or classified) or "not stated"


def document() -> dict[str, Any]:
    found = packages()
    own = {"type": "application", "name": OWN, "version": version(), "licenses": [{"expression": "Apache-2.0"}]}
    return {
        "bomFormat": "CycloneDX",
        "specVersion": "1.6",
        "version": 1,
        "metadata": {"component": own},
        "components": [_component(name, each) for name, each in found.items()],
    }


def _component(name: str, package: metadata.Distribution) -> dict[str, Any]:
    is_spdx = "License-Expression" in package.metadata
    return {
        "type": "library",
        "name": name,
        "version": package.version,
        "purl": f"pkg:pypi/{name}@{package.version}",
        "licenses": [{"expression": licence(package)} if is_spdx else {"license": {"name": licence(package)}}],
    }


def _normal(name: str) -> str:
    return re.sub(r"[-_.]+", "-", name).lower()


if __name__ == "__main__":
    argparse.ArgumentParser(prog=f"{OWN} sbom", description=__doc__).parse_args()
    print(json.dumps(document(), indent=2))
