"""A Python program that passed `mypy --strict` with a released SDK finds the same types in today's."""

import ast
import os
import re
import subprocess
import sys

import pytest

from tests.sdk.released.checkouts import COMMITS, TODAY

NEW_OPTIONAL_ARGUMENTS = {
    "Integration.report": r"(caller_timeouts|refused): bool =, |whole_calls: bool \| None =, "
    r"|, (messages|consumer_state|credential_failures): bool =",
    "Integration.consumer": r" \| Subscription",  # beside a topic's name
}


def list_public_members(sdk):
    """Return the methods, properties and attributes of the classes that the package exports, as `Class.member`."""
    package = sdk / "python/src/integration_registry"
    statements = ast.parse((package / "__init__.py").read_text()).body
    exported = {alias.name for node in statements if isinstance(node, ast.ImportFrom) for alias in node.names}
    nodes = [node for path in package.glob("*.py") for node in ast.parse(path.read_text()).body]
    classes = [node for node in nodes if isinstance(node, ast.ClassDef) and node.name in exported]
    return sorted({f"{node.name}.{name}" for node in classes for name in list_names(node) if not name.startswith("_")})


def list_names(class_node):
    names = [node.name for node in class_node.body if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)]
    names += [ast.unparse(node.target) for node in class_node.body if isinstance(node, ast.AnnAssign)]
    attributes = [node for node in ast.walk(class_node) if isinstance(node, ast.Attribute)]
    assigned = [node for node in attributes if isinstance(node.ctx, ast.Store)]
    return names + [node.attr for node in assigned if ast.unparse(node.value) == "self"]


def reveal_types(sdk, members, folder):
    """Return the type that mypy finds for each member, without the names of modules."""
    lines = ["from typing import cast", "import integration_registry as sdk"]
    lines += ["reveal_type(cast(sdk.{}, None).{})".format(*member.split(".")) for member in members]
    (folder / "program.py").write_text("\n".join(lines))
    output = subprocess.run(
        [sys.executable, "-m", "mypy", "--config-file=", "--follow-imports=silent", "program.py"],
        cwd=folder,
        env=os.environ | {"MYPYPATH": str(sdk / "python/src")},
        capture_output=True,
        text=True,
    ).stdout
    types = [re.sub(r"\b(\w+\.)+", "", found) for found in re.findall(r'Revealed type is "(.*)"', output)]
    return dict(zip(members, types, strict=True))


def drop_new_arguments(types):
    return {member: re.sub(NEW_OPTIONAL_ARGUMENTS.get(member, ""), "", text) for member, text in types.items()}


@pytest.mark.parametrize("release", COMMITS)
def test_members_keep_their_types(sdks, release, tmp_path):
    members = list_public_members(sdks[release])
    released, current = (reveal_types(sdks[version], members, tmp_path) for version in (release, TODAY))

    assert released["Integration.registry"] == "Registry"
    assert drop_new_arguments(current) == drop_new_arguments(released)
