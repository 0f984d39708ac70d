"""The lines that connect a service in the mode `signed`, for a contract's protocol or a consumer group."""

import json
import shlex
from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import partial

from django.template.loader import render_to_string

from console.set_up import sdk_downloads
from console.set_up.subscriptions import Subscription
from registry.design.record.contracts import Contract
from registry.design.rules.interfaces.contracts import has_fixed_credentials
from registry.support import sdk_packages

CONSUMER_ADVICE = "It needs PostgreSQL, your queues and their dead-letter queues. Put your own code in apply()."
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


def build_variables(slug: str, url: str, secret: str, provider_url: str) -> str:
    lines = [f"export REGISTRY_URL={shlex.quote(url)}", f"export REGISTRY_TOKEN={shlex.quote(secret)}"]
    if provider_url:
        lines.append(f"export PROVIDER_URL={shlex.quote(provider_url)}")
    lines.append(f'curl -i -H "Authorization: Bearer $REGISTRY_TOKEN" "$REGISTRY_URL/api/v1/settings/{slug}"')
    return "\n".join(lines)


def list_steps(slug: str, contract: Contract, url: str) -> dict[str, list[Step]]:
    """Return the steps by language. The SDK for Node.js doesn't support gRPC."""
    is_grpc, is_http = contract.protocol == "grpc", contract.traits.is_http
    version = sdk_packages.list_packages()["java"].version
    context = {"slug": slug, "contract": contract.name, "is_grpc": is_grpc, "is_http": is_http, "version": version}
    is_socket = contract.traits.operation == "frame"
    context |= {"is_graphql": contract.traits.operation == "graphql", "is_socket": is_socket}
    commands = _build_install_commands(url, is_grpc=is_grpc)
    render = partial(_render_step, context)
    steps = {
        "Python": [
            Step("python-install", "Install the SDK.", commands["python"]),
            render("python", "Use these lines in your service."),
        ],
        "Spring Boot": [
            Step("spring-install", "Build the SDK.", commands["java"]),
            render("spring-dependency", "Add the starter. It reads the variables, and gives you the bean Registry."),
            render("spring-mode", "Add this to application.properties."),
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
    """The template's row for 401 also stands beside an API key, which is no bearer token."""
    is_signed = any(row.action == "refresh_credentials_and_retry_once" for row in contract.errors)
    return is_signed and not has_fixed_credentials(contract)


def list_consumer_steps(slug: str, subscription: Subscription, url: str) -> dict[str, list[Step]]:
    context = {
        "slug": slug,
        "group": _quote(subscription.group),
        "topics": [_describe_topic(name, subscription) for name in subscription.topics],
        "topic_literals": ", ".join(map(_quote, subscription.topics)),
        "version": sdk_packages.list_packages()["java"].version,
    }
    render = partial(_render_step, context)
    steps = list_steps(slug, Contract(), url)
    steps["Python"][1:] = [
        render("django-table", "In Django, run manage.py makemigrations --empty for your app. Add this to the file."),
        render("django-consumer", "Save this as consume.py beside manage.py, and put your own code in apply()."),
        render("django-rabbitmq", "For RabbitMQ, add this. Your queues and dead-letter queues must exist."),
        render("django-redis", "For Redis Streams, add this instead. With another broker, write your own listen()."),
        render("django-run", "Set the variable BROKER_URL, and start the consumer."),
        render(
            "django-forget",
            "Run this daily to delete old IDs. If the group reads other records too, first add their consumers.",
        ),
    ]
    steps["Spring Boot"][-1:] = [
        render(
            "spring-rabbitmq",
            "Set up spring-boot-starter-rabbitmq (before Boot 4.2: spring-boot-starter-amqp), and add this.",
        ),
        render("spring-consumer", f"Add this class to a service that uses JDBC or JPA. {CONSUMER_ADVICE}"),
    ]
    steps["Java"].append(render("java-consumer", f"Add com.rabbitmq:amqp-client and this class. {CONSUMER_ADVICE}"))
    steps["Node.js"][-1] = render(
        "node-consumer", f"Run this as consume.mjs, with DATABASE_URL and RabbitMQ's BROKER_URL. {CONSUMER_ADVICE}"
    )
    return steps


def _describe_topic(name: str, subscription: Subscription) -> dict[str, object]:
    return {
        "name": _quote(name),
        "spring_name": _quote(_escape_for_spring(name)),
        "id_from": "message_id" if name in subscription.topics_without_envelope else "cloudevents",
        "is_ordered": name in subscription.ordered_topics,
    }


def _quote(name: str) -> str:
    """Names are free text. As JSON, they are a literal in each language."""
    return json.dumps(name, ensure_ascii=False)


def _escape_for_spring(name: str) -> str:
    """In an annotation, Spring evaluates ${…} and #{…}. So each opening brace becomes an expression for itself."""
    return name.replace("{", "#{'{'}")


def _render_step(context: Mapping[str, object], name: str, advice: str) -> Step:
    return Step(name, advice, render_to_string(f"console/set_up/snippets/{name}.txt", context).strip())


def _build_install_commands(url: str, *, is_grpc: bool) -> dict[str, str]:
    packages = sdk_packages.list_packages()
    urls = {language: url + sdk_downloads.build_path(package) for language, package in packages.items()}
    if is_grpc:
        urls["python"] = f"integration-registry-sdk[grpc] @ {urls['python']}"
    java_folder = packages["java"].file_name.removesuffix(".tar.gz")
    return {
        "python": f"pip install {shlex.quote(urls['python'])}",
        "java": f"curl -fsS {shlex.quote(urls['java'])} | tar xz &&\n  mvn -q -f {java_folder} install",
        "node": f"npm install {shlex.quote(urls['node'])}",
    }
