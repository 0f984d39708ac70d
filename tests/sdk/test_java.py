"""The SDK for Java passes the contract suite, and works as its page says. Building it runs its own tests."""

import os
import re
from pathlib import Path

import pytest
from sdk_contract.cases import CASES, Bench, Case
from sdk_contract.provider import Provider, Reply
from sdk_contract.registry import INTEGRATION, TOKEN, Registry

from server.demo.runtimes import SMALL_JVM, build_java_classpath
from tests.sdk.java_programs import find_example
from tests.sdk.languages import list_problems, require_java, run_command, select_cases

OTHER_FACES = {
    "async": "as often|cut short is|dripping|failed trial|limit that waits|credentials|no connection|redirect"
    "|gives up|most of its time|cancelled|start with the trials",
    "interceptor": "key of the caller|new endpoint|full limit|total time bounds|redirect",
}
"""All ways of calling share their decisions, so only the cases about sending and waiting are repeated."""
NOT_FOR_SPRING = re.compile("many short attempts|cut short is retried|ended attempt frees")
"""The first case's warning comes from a thread that the harness doesn't watch. The others retry a broken body, which
Spring has already handed to its caller."""
OPTIONAL_LIBRARIES = re.compile("micrometer-core|opentelemetry|reactor-core|spring-webflux|feign-core|grpc-api")
REST_CLIENT_BEAN = """
@Bean
RestClient payments(Registry registry, RestClient.Builder builder) {
  return new LiveInterceptor(registry.integration("orders-to-payments").http("payments-api")).wrap(builder.build());
}
"""
PRINT_RELEASE = """
import integrationregistry.Registry;

void main(String[] arguments) {
  // The first registry loads the classes, so that the result doesn't depend on this machine's load.
  try (var first = Registry.builder(arguments[0]).token(arguments[1]).startTimeout(Duration.ofMinutes(1)).build()) {
    first.integration(arguments[2]);
  }
  try (var registry = Registry.builder(arguments[0]).token(arguments[1]).build()) {
    IO.println(registry.integration(arguments[2]).settings().release());
  }
}
"""
APPLICATION = """
import integrationregistry.*;
import integrationregistry.spring.LiveInterceptor;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.web.client.RestClient;

@EnableAutoConfiguration
public class Example {
  public static void main(String[] arguments) throws Exception {
    try (var context = SpringApplication.run(Example.class, "--spring.main.banner-mode=off")) {
      var request = context.getBean(RestClient.class).post().uri("/payments").body(Map.of("orderId", "ord_1"));
      System.out.println(request.retrieve().body(Map.class));
    }
    String url = System.getenv("REGISTRY_URL"), token = System.getenv("REGISTRY_TOKEN");
    %s
  }
  %s
}
"""


@pytest.fixture(scope="module")
def java() -> list[str]:
    require_java()
    return ["java", *SMALL_JVM, "-cp", build_java_classpath("spring-boot-starter")]


def check_redirects_of_rest_client(bench: Bench) -> None:
    """Spring takes a returned redirect for a success. With SAME_ORIGIN, its client follows or throws."""
    bench.publish(1)
    bench.start(face="interceptor", redirects="same_origin", wait_s=20)
    outcomes = []
    for status, location in ((307, "/moved"), (308, "?page=2"), (303, "result"), (301, "/moved"), (307, "mailto:x")):
        bench.provider.forget()
        bench.provider.will(Reply(status, {"Location": location}), 201)
        answer = bench.call("POST", "/v1/payments")
        last_request = bench.provider.seen[-1]
        outcomes.append((answer.get("status") or answer["error"], last_request.method, last_request.path))
    assert outcomes == [
        (201, "POST", "/moved"),
        (201, "POST", "/v1/payments?page=2"),
        (201, "GET", "/v1/result"),
        ("redirect", "POST", "/v1/payments"),
        ("redirect", "POST", "/v1/payments"),
    ], outcomes


def test_java_sdk_passes_every_case(java: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("TZ", "Asia/Tokyo")  # dates in headers must not be read as local time
    # Cases that don't depend on the speed of a new JVM come first.
    cases = sorted(CASES, key=lambda case: case.about != "rollouts")
    cases += select_cases(OTHER_FACES)
    cases.append(Case("redirects of RestClient", "calls", check_redirects_of_rest_client, frozenset()))
    assert list_problems([*java, "integrationregistry.Harness"], cases) == []


@pytest.mark.long("sdks")
def test_springs_interceptor_and_filter_pass_the_cases_about_calls(java: list[str]) -> None:
    cases = select_cases({"interceptor": ".", "filter": "."})
    subjects = ("calls", "breakers", "repeats")
    cases = [case for case in cases if case.about in subjects and not NOT_FOR_SPRING.search(case.name)]
    cases += select_cases(dict.fromkeys(("async", "interceptor", "filter"), "contract is gone"))
    assert list_problems([*java, "integrationregistry.Harness"], cases) == []


@pytest.mark.long("sdks")
def test_a_slow_start_still_gets_the_settings(java: list[str], tmp_path: Path) -> None:
    """A small share of a processor delays the first settings as a slow registry does."""
    (tmp_path / "Start.java").write_text(PRINT_RELEASE)
    with Registry() as registry:
        registry.publish(1)
        registry.answer_after_s = 2.5
        assert run_command([*java, "Start.java", registry.url, TOKEN, INTEGRATION], tmp_path) == "1\n"


@pytest.mark.long("sdks")
def test_the_examples_run_with_and_without_spring_boot(java: list[str], tmp_path: Path) -> None:
    examples = find_example("try (Registry registry"), REST_CLIENT_BEAN
    (tmp_path / "Example.java").write_text(APPLICATION % examples)
    *command, classpath = java
    required_jars = [jar for jar in classpath.split(os.pathsep) if not OPTIONAL_LIBRARIES.search(Path(jar).name)]
    command += [os.pathsep.join(required_jars), "Example.java"]
    with Registry() as registry, Provider() as provider:
        registry.publish(1, endpoint=provider.url)
        provider.will(500, 201, 500, 201)
        variables = {"REGISTRY_URL": registry.url, "REGISTRY_TOKEN": TOKEN, "REGISTRY_START_TIMEOUT": "60s"}
        assert run_command(command, tmp_path, **variables) == '{ok=true}\n{"ok": true}\n'
    assert [(request.path, request.body) for request in provider.seen] == [("/payments", b'{"orderId":"ord_1"}')] * 4
