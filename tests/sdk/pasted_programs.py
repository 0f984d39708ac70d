"""Makes a program of the lines on *Connect a service*."""

import sys

from sdk_contract.registry import INTEGRATION

from server.demo.runtimes import SMALL_JVM, build_java_classpath
from server.places import PROJECT
from tests.sdk.languages import require_java, require_node

JAVA = "%s\nclass First { public static void main(String[] arguments) {\n%s\nregistry.close(); } }"


def write_program(language, code, folder):
    """Return its command."""
    if language == "Python":
        return [sys.executable, "-c", code]
    if language == "Java":
        require_java()
        (folder / "First.java").write_text(JAVA % tuple(code.split("\n\n", 1)))
        return ["java", *SMALL_JVM, "-cp", build_java_classpath("spring-boot-starter"), "First.java"]
    require_node()
    (folder / "node_modules").mkdir()
    (folder / "node_modules/integration-registry-sdk").symlink_to(PROJECT / "sdk/node")
    (folder / "first.cjs").write_text(f'{code}\nregistry.integration("{INTEGRATION}").then(() => registry.close());')
    return ["node", "first.cjs"]
