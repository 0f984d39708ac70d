"""Programs that tests run. Without one, a test is skipped with the command that installs it."""

import os
import shutil
from typing import NoReturn

import pytest

from tests.support.skips import LEFT_OUT

FROM_CONDA_FORGE = {
    "helm": "kubernetes-helm",
    "docker-compose": "docker-compose",
    "mysqld": "mysql-server",
    "traefik": "traefik",
    "bicep": "bicep",
}
DEBIAN_PACKAGES = {
    "amtool": "prometheus-alertmanager",
    "promtool": "prometheus",
    "alertmanager": "prometheus-alertmanager",
    "java": "default-jdk-headless",
    "javac": "default-jdk-headless",
    "mvn": "maven",
    "node": "nodejs",
    "go": "golang",
    "taskset": "util-linux",
    "nginx": "nginx-light",
    "tinyproxy": "tinyproxy-bin",
    "pdfimages": "poppler-utils",
    "pdftotext": "poppler-utils",
}
"""The packages that aren't named like their program."""
_are_programs_refused = False


def refuse_programs() -> None:
    """Leave out every test that asks for a program, whether or not it is installed."""
    global _are_programs_refused
    _are_programs_refused = True


def find_program(*names: str) -> str:
    """Return the path of a program that has one of these names, or skip the test."""
    if _are_programs_refused:
        pytest.skip(f"{LEFT_OUT}with other projects' programs")
    path = f"{os.environ['PATH']}{os.pathsep}/usr/sbin"
    return next(filter(None, (shutil.which(name, path=path) for name in names)), None) or skip_without(names[0])


def skip_without(name: str) -> NoReturn:
    if name in FROM_CONDA_FORGE:
        pytest.skip(f"{name}: micromamba install -c conda-forge {FROM_CONDA_FORGE[name]}")
    pytest.skip(f"{name}: apt install {DEBIAN_PACKAGES.get(name, name)}")
