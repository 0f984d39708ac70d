"""Repositories with a single commit, from which pip can install. On a shallow clone, pip never ends."""

import subprocess

from tests.programs import find_program


def create_repository(folder):
    author = ("-c", "user.name=Test", "-c", "user.email=test@example.com")
    for arguments in (("init", "-q"), ("add", "."), (*author, "commit", "-qm", "Add the project")):
        subprocess.run([find_program("git"), *arguments], cwd=folder, check=True)
    return folder
