"""Every worker of each host follows an override. The judge is what a provider receives."""

import ssl
import time
from contextlib import contextmanager
from functools import partial

import pytest
from bs4 import BeautifulSoup
from django.test import Client
from sdk_contract import registry as scripted
from sdk_contract.certificates import server_context, write_certificate
from sdk_contract.provider import Provider

from registry.accounts import tokens
from registry.models import Environment, Instance, Person, System
from registry.releases import overrides
from tests import sample_data
from tests.sdk.conftest import ENVIRONMENT, SLUG, is_served, wait_until
from tests.sdk.hosts.running import GUNICORN, WSGI_SERVERS, Service

FOLLOWS_WITHIN_S = 5
OPEN_BREAKER = {"contracts": {"payments-api": {"circuit_breaker": {"forced": "open"}}}}
HOSTS = {
    **{name: partial(Service.run_wsgi, command=command) for name, command in WSGI_SERVERS.items()},
    "celery": partial(Service.run_celery),
    "next-14": partial(Service.run_next, name="next-14"),
    "next-16": partial(Service.run_next, name="next-16"),
    "bundle-commonjs": partial(Service.run_bundle, module_format="cjs", file_name="bundle.cjs"),
    "bundle-es-module": partial(Service.run_bundle, module_format="esm", file_name="bundle.mjs"),
    "handler": partial(Service.run_wsgi, command=GUNICORN, example="function"),
}


@pytest.fixture(scope="module")
def operator(module_change):
    return sample_data.create_person("ops", "Oskar Olsen", group="on-call")


@pytest.fixture
def service(registry_url, change, tmp_path):
    Instance.objects.all().delete()
    system, environment = System.objects.get(slug="order-service"), Environment.objects.get(slug=ENVIRONMENT)
    ada = Person.objects.get(username="ada")
    _, token = tokens.issue_service(name="orders", system=system, environment=environment, by=ada)
    wait_until(lambda: is_served(registry_url, token, change.newest().number))
    return Service(tmp_path, registry_url, token)


@contextmanager
def open_breaker(integration, by):
    environment = Environment.objects.get(slug=ENVIRONMENT)
    override = overrides.begin(integration, environment, patch=OPEN_BREAKER, reason="The provider is down.", by=by)
    try:
        yield
    finally:
        overrides.end(override, by=by)


def list_callers(workers, provider):
    """Let every worker try a call. Return those whose call has arrived."""
    provider.forget()
    workers.reach_all("call")
    return {request.path.rpartition("/")[2] for request in provider.seen}


def read_statuses(person):
    """Return each process ID and status that Live settings shows."""
    client = Client()
    client.force_login(person)
    page = BeautifulSoup(client.get(f"/integrations/{SLUG}/live/?environment={ENVIRONMENT}").content, "lxml")
    names = page.select("tr:has([data-label=SDK]) th")
    statuses = page.select("tr:has([data-label=SDK]) [data-label=Status]")
    return {(name.text.split("-")[-2], status.text.strip()) for name, status in zip(names, statuses, strict=True)}


@pytest.mark.parametrize("host", HOSTS)
def test_every_worker_follows_an_override(host, service, change, provider, operator):
    with HOSTS[host](service) as workers:
        process_ids = workers.reach_all("nothing")
        with open_breaker(change.integration, operator):
            time.sleep(FOLLOWS_WITHIN_S)
            assert list_callers(workers, provider) == set(), "the first calls of idle workers"
        wait_until(lambda: list_callers(workers, provider) == process_ids, FOLLOWS_WITHIN_S)

        with open_breaker(change.integration, operator):
            time.sleep(FOLLOWS_WITHIN_S)
            assert list_callers(workers, provider) == set()
            # Each invocation of a handler ends with a last report.
            current = "Up to date, ended" if host == "handler" else "Up to date"
            wait_until(lambda: read_statuses(operator) >= {(process_id, current) for process_id in process_ids})
            assert {status for _, status in read_statuses(operator)} <= {current, "Ended"}


@pytest.mark.parametrize("host", [name for name in WSGI_SERVERS if name.endswith("preloaded")])
def test_tls_credentials_and_listeners_survive_preloading(host, tmp_path):
    context = server_context(write_certificate(tmp_path), ssl.CERT_NONE)
    with scripted.Registry() as registry, Provider() as provider:
        registry.secure(context)
        provider.secure(context)
        registry.publish(1)
        service = Service(tmp_path, registry.url.replace("http:", "https:"), scripted.TOKEN)
        with service.run_wsgi(WSGI_SERVERS[host], module="secured") as workers:
            process_ids = workers.reach_all("nothing")
            registry.publish(2, endpoint=provider.url.replace("http:", "https:"))
            for process_id in process_ids:
                wait_until((tmp_path / f"release-2-in-{process_id}").exists, FOLLOWS_WITHIN_S)
            assert list_callers(workers, provider) == process_ids
