"""The lines that connect a service, for a contract's protocol."""

import shlex
from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import partial

from django.template.loader import render_to_string

from console.set_up import sdk_downloads
from registry.design.record.contracts import Contract
from registry.design.rules.interfaces.contracts import has_fixed_credentials
from registry.support import sdk_packages

VALUES_ADVICE = "Read the values before each connection, and pass them to your client."
SOCKET_ADVICE = (
    "With websockets 15 or later, this pings and reconnects as signed. Add your login, resumption and heartbeat frame."
)
CREDENTIALS_ADVICE = (
    "The design says: refresh credentials, retry once. The SDK can only do that if it gets the token itself, "
    "so replace the line with integration.http by these."
)
CREDENTIAL_STEPS = {
    "Python": "python-credentials",
    "Spring Boot": "spring-credentials",
    "Java": "java-credentials",
    "Node.js": "node-credentials",
}


@dataclass(frozen=True, slots=True)
class Step:
    name: str
    """The ID of its block, and the name of its template in console/set_up/snippets."""
    advice: str
    code: str


def build_variables(slug: str, url: str, secret: str, addresses: Mapping[str, str]) -> str:
    lines = [f"export REGISTRY_URL={shlex.quote(url)}", f"export REGISTRY_TOKEN={shlex.quote(secret)}"]
    for name, address in addresses.items():
        if address:
            lines.append(f"export {name}={shlex.quote(address)}")
    lines.append(f'curl -i -H "Authorization: Bearer $REGISTRY_TOKEN" "$REGISTRY_URL/api/v1/settings/{slug}"')
    return "\n".join(lines)


def list_steps(slug: str, contract: Contract, url: str) -> dict[str, list[Step]]:
    """Return the steps by language. The SDK for Node.js doesn't support gRPC."""
    is_grpc, is_http = contract.protocol == "grpc", contract.traits.is_http
    version = sdk_packages.list_packages()["java"].version
    context = {"slug": slug, "contract": contract.name, "is_grpc": is_grpc, "is_http": is_http, "version": version}
    is_socket = contract.traits.operation == "frame"
    context |= {"is_graphql": contract.traits.operation == "graphql", "is_socket": is_socket}
    commands = build_install_commands(url, python_extra="grpc" if is_grpc else "")
    render = partial(render_step, context)
    steps = {
        "Python": [
            Step("python-install", "Install the SDK.", commands["python"]),
            render("python", "Use these lines in your service."),
        ],
        "Spring Boot": [
            Step("spring-install", "Build the SDK.", commands["java"]),
            render("spring-dependency", "Add the starter. It reads the variables, and gives you the bean Registry."),
            render("spring-properties", "Add this to application.properties."),
            render("spring", "Wrap the client that you have."),
        ],
        "Java": [
            Step("java-install", "Build the SDK.", commands["java"]),
            render("java", f"Add the dependency integration-registry:integration-registry-sdk:{version}, and this."),
        ],
    }
    if not is_grpc:
        install = Step("node-install", "Install the SDK.", commands["node"])
        steps["Node.js"] = [install, render("node", "Use these lines in your service.")]
    if is_http and _refreshes_token(contract):
        for language, name in CREDENTIAL_STEPS.items():
            steps[language].append(render(name, CREDENTIALS_ADVICE))
    if is_http:
        steps["Python"].append(render("python-clients", "With another client, use one of these instead."))
        steps["Node.js"].append(render("node-clients", "With axios 1.12 or later, use one of these instead."))
    if contract.traits.is_call:
        steps["Python"].append(render("python-fastapi", "In FastAPI, add this, so that the last calls are reported."))
    if contract.traits.is_messaging:
        steps["Python"].append(
            render("python-socket", SOCKET_ADVICE) if is_socket else render("python-values", VALUES_ADVICE)
        )
        steps["Node.js"].append(render("node-values", VALUES_ADVICE))
        steps["Java"].append(render("java-values", VALUES_ADVICE))
        steps["Spring Boot"][-1:] = [
            render("spring", "Get the integration."),
            replace(steps["Java"][-1], name="spring-values"),
        ]
    return steps


def _refreshes_token(contract: Contract) -> bool:
    """Return whether the design asks to refresh a token and retry.

    The template's row for 401 also stands beside an API key, which is no bearer token. And no SDK looks up a response
    with the status 200 in the error table.
    """
    rows = [row for row in contract.errors if row.list_error_statuses()]
    is_signed = any(row.action == "refresh_credentials_and_retry_once" for row in rows)
    return is_signed and not has_fixed_credentials(contract)


def render_step(context: Mapping[str, object], name: str, advice: str) -> Step:
    return Step(name, advice, render_to_string(f"console/set_up/snippets/{name}.txt", context).strip())


def build_install_commands(url: str, *, python_extra: str = "") -> dict[str, str]:
    packages = sdk_packages.list_packages()
    urls = {language: url + sdk_downloads.build_path(package) for language, package in packages.items()}
    if python_extra:
        urls["python"] = f"integration-registry-sdk[{python_extra}] @ {urls['python']}"
    java_folder = packages["java"].file_name.removesuffix(".tar.gz")
    return {
        "python": f"pip install {shlex.quote(urls['python'])}",
        "java": f"curl -fsS {shlex.quote(urls['java'])} | tar xz &&\n  mvn -q -f {java_folder} install",
        "node": f"npm install {shlex.quote(urls['node'])}",
    }
