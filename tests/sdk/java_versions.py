"""The oldest and the newest libraries that the Java SDK's page lists."""

import re

from server.demo.runtimes import JAVA_SDK

ROWS = re.findall(r"^\| (\w+)[^|]* \| ([\d.]+) \| ([\d.]+) \|$", (JAVA_SDK / "README.md").read_text("utf-8"), re.M)
OLDEST = {library.lower(): version for library, version, _ in ROWS}
NEWEST = {library.lower(): version for library, _, version in ROWS}
