"""Says at once what to do on a system on which the registry doesn't run. Uses only the standard library."""

import platform
import sys

WITH_DOCKER = "With Docker, run this in a checkout: docker compose -f compose.try.yml up --build"


def require_usable_system() -> None:
    if platform.system() == "Windows":
        sys.exit(
            "The registry doesn't run on Windows itself. Run `wsl --install`, and repeat this command in WSL.\n"
            + WITH_DOCKER
        )


def warn_of_missing_builds() -> None:
    """Only warn, because someone with compilers and their own servers can still run it."""
    system, machine = platform.system(), platform.machine()
    has_glibc = platform.libc_ver()[0] == "glibc"
    if system == "Linux" and has_glibc and machine in ("x86_64", "aarch64"):
        return
    if (system, machine) == ("Darwin", "arm64"):
        return
    print(
        f"Some packages have no builds for this {system} on {machine}, so the installation may fail.\n{WITH_DOCKER}",
        file=sys.stderr,
    )
