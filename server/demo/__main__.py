"""Runs the demo's provider, callers and loyalty service as threads. The argument is the registry's URL."""

import json
import logging
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator
from functools import partial

import redis
from integration_registry import Registry

from registry.demo import services, switchboard
from server.demo import file_jobs, loyalty, provider
from server.demo.caller import Caller, StandInTransport
from server.demo.page import SharedBehavior
from server.demo.plain_callers import keep_calling
from server.demo.prometheus import DemoPrometheus
from server.places import DEMO_ACCESS_FILE, get_state_folder

STATUS_EVERY_S = 1
THREADS = 2
"""For each host that is called without an SDK, so that slow answers don't lower the load."""
ORDER_EVERY_S = 20
"""A third of the orders become dead letters until the loyalty service is fixed: one a minute."""


def main() -> int:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    logging.getLogger().setLevel(logging.WARNING)
    # The SDK logs every failed call, and the provider may stay broken for days.
    logging.getLogger("integration_registry").setLevel(logging.ERROR)
    access = json.loads((get_state_folder() / DEMO_ACCESS_FILE).read_text())
    prometheus = DemoPrometheus(sys.argv[1], access["alerting_token"])
    try:
        run(sys.argv[1], access["streams"], access["tokens"], prometheus)
    except KeyboardInterrupt:
        return 0
    finally:
        prometheus.stop()
    return 1


def run(registry_url: str, streams_url: str, tokens: dict[str, str], prometheus: DemoPrometheus) -> None:
    """Return when a thread has failed, so that the supervisor starts everything again."""
    streams = redis.Redis.from_url(streams_url)
    deployments = [deployment for deployment in services.load_deployments() if deployment.key in tokens]
    traffic = {traffic.integration: traffic for deployment in deployments for traffic in deployment.traffic}
    plain_calls = services.load_plain_calls()
    server = provider.create_server(streams, {**traffic, **{calls.host: calls for calls in plain_calls}})
    provider_url = f"http://127.0.0.1:{server.server_port}/v1/"
    behavior = SharedBehavior("loyalty", loyalty.MODES, streams)
    tasks: list[Callable[[], object]] = [partial(server.serve_forever, 60), prometheus.run]
    for calls in plain_calls:
        tasks += [partial(keep_calling, calls, provider_url, THREADS * 60 / calls.per_minute)] * THREADS
    payment_callers = []
    for deployment in deployments:
        if slug := deployment.fetches_files_of:
            tasks.append(partial(file_jobs.keep_reporting, registry_url, tokens[deployment.key], slug))
        for caller, caller_traffic in create_callers(deployment, registry_url, tokens[deployment.key], provider_url):
            tasks.append(partial(caller.keep_calling, caller_traffic))
            if deployment.environment != "production":
                continue
            if caller.integration.name == provider.BREAKABLE:
                payment_callers.append(caller)
            if caller.integration.name == loyalty.INTEGRATION:
                loyalty.create_groups(streams)
                tasks.append(
                    partial(loyalty.read_orders, streams_url, get_state_folder(), behavior, caller.integration)
                )
                tasks.append(partial(loyalty.deliver_orders, streams, ORDER_EVERY_S))
    threads = [threading.Thread(target=task, daemon=True) for task in tasks]
    for thread in threads:
        thread.start()
    while all(thread.is_alive() for thread in threads):
        payments = [caller.describe() for caller in payment_callers]
        switchboard.publish_status(
            streams, {"payments": payments, "loyalty": dict(behavior.counts), "prometheus": prometheus.note}
        )
        time.sleep(STATUS_EVERY_S)


def create_callers(
    deployment: services.Deployment, registry_url: str, token: str, provider_url: str
) -> Iterator[tuple[Caller, services.Traffic]]:
    for number in range(1, deployment.instance_count + 1):
        name = f"demo-{deployment.system}-{number}"
        registry = Registry(registry_url, token, instance=name)
        for traffic in deployment.traffic:
            integration = registry.integration(traffic.integration)
            yield Caller(integration, traffic.contract, transport=StandInTransport(provider_url)), traffic
        if deployment.fetches_files_of:
            registry.integration(deployment.fetches_files_of)
        registry.report_soon()


if __name__ == "__main__":
    sys.exit(main())
