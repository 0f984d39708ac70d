"""Installs conda packages: `python -m server.launching.conda_install CHANNEL FOLDER PACKAGE…`.

The library's threads outlive its calls, and can crash Python while it shuts down. So the library is only ever loaded in
this process, which ends without shutting down. That also gives back the memory that the list of packages takes.
"""

import asyncio
import os
import sys

lazy import rattler  # An installed registry with its own servers does not have it.


async def install(channel: str, folder: str, *packages: str) -> None:
    records = await rattler.solve([channel], packages, virtual_packages=rattler.VirtualPackage.detect())
    await rattler.install(records, folder, show_progress=False)


if __name__ == "__main__":
    try:
        asyncio.run(install(*sys.argv[1:]))
    except Exception as error:  # the library's errors have no common class
        print(" ".join(str(error).split()), file=sys.stderr, flush=True)
        os._exit(1)
    os._exit(0)
