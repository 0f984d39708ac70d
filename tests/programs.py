"""Programs that tests run. Without one, a test is skipped with the command that installs it."""

import os
import shutil
from typing import NoReturn

import pytest

FROM_CONDA_FORGE = {
    "helm": "kubernetes-helm",
    "docker-compose": "docker-compose",
    "mysqld": "mysql-server",
    "traefik": "traefik",
    "bicep": "bicep",
    "geckodriver": "geckodriver",
}
DEBIAN_PACKAGES = {
    "amtool": "prometheus-alertmanager",
    "promtool": "prometheus",
    "alertmanager": "prometheus-alertmanager",
    "node": "nodejs",
    "go": "golang",
    "ip": "iproute2",
    "soffice": "libreoffice-calc-nogui",
    "systemd-analyze": "systemd",
    "taskset": "util-linux",
    "nginx": "nginx-light",
    "tinyproxy": "tinyproxy-bin",
    "WebKitWebDriver": "webkit2gtk-driver",
    "Xvfb": "xvfb",
    "pdfimages": "poppler-utils",
    "pdftotext": "poppler-utils",
}
"""The packages that aren't named like their program."""
NEWER_THAN_DEBIAN = {"java": "JDK 25", "javac": "JDK 25", "mvn": "Maven 3.10"}
_are_programs_allowed = True


def allow_programs(is_allowed: bool) -> None:
    """Say whether the next test may use programs. A quick test may not, even if they are installed."""
    global _are_programs_allowed
    _are_programs_allowed = is_allowed


def find_program(*names: str) -> str:
    """Return the path of a program that has one of these names, or skip the test."""
    if not _are_programs_allowed:
        pytest.fail(f"A quick test can't use {names[0]}. Add the mark `programs` or `long`.")
    path = f"{os.environ['PATH']}{os.pathsep}/usr/sbin"
    return next(filter(None, (shutil.which(name, path=path) for name in names)), None) or skip_without(names[0])


def skip_without(name: str) -> NoReturn:
    if name in NEWER_THAN_DEBIAN:
        pytest.skip(f"{name}: install {NEWER_THAN_DEBIAN[name]}")
    if name in FROM_CONDA_FORGE:
        pytest.skip(f"{name}: micromamba install -c conda-forge {FROM_CONDA_FORGE[name]}")
    pytest.skip(f"{name}: apt install {DEBIAN_PACKAGES.get(name, name)}")
