"""The manual's lines for GraphQL clients. The judge is what a real server runs."""

import json

import pytest
from gql import gql
from gql.transport.exceptions import TransportError
from integration_registry import OfflineRegistry

from tests.docs.blocks import find_block
from tests.sdk.graphql.shop import Shop, build_settings
from tests.sdk.languages import install_node_packages, run_command

DOCUMENTS = ["{ payment }", "query { report: dailyReport }", "mutation dailyReport { pay }", *["{ outage }"] * 3]
RUNS = {"payment": 2, "dailyReport": 3, "pay": 1, "outage": 2}
"""The breaker stops the last call."""
NODE_PROGRAM = """
import { gql } from "@apollo/client";
import { OfflineRegistry } from "./src/index.js";
const { url, settings, documents, library } = JSON.parse(process.env.TRIAL);
const integration = await new OfflineRegistry({ orders: settings }).integration("orders");
%s
if (library === "apollo by GET") apollo.setLink(new HttpLink({ uri: url, fetch, useGETForQueries: true }));
function send(text) {
  if (library === "graphql-request") return client.request(text);
  return text.startsWith("mutation") ? apollo.mutate({ mutation: gql(text) }) : apollo.query({ query: gql(text) });
}
for (const text of documents) await send(text).catch((error) => console.log(JSON.stringify(error.message)));
"""


@pytest.fixture
def settings():
    settings = build_settings()
    settings["contracts"]["payments-api"]["circuit_breaker"] = {"consecutive_failures": sum(RUNS.values())}
    return settings


def send_with_gql(settings, url):
    names = {"integration": OfflineRegistry({"orders": settings}).integration("orders"), "url": url}
    exec(find_block("design/graphql.md", "from gql").text, names)
    messages = []
    for document in DOCUMENTS:
        with pytest.raises(TransportError) as raised:
            names["client"].execute(gql(document))
        messages.append(str(raised.value))
    return messages


def send_with_node(settings, url, library):
    program = NODE_PROGRAM % find_block("design/graphql.md", "ApolloClient").text
    trial = json.dumps({"url": url, "settings": settings, "documents": DOCUMENTS, "library": library})
    command = ["node", "--input-type=module", "--eval", program]
    return run_command(command, install_node_packages().parent, TRIAL=trial).splitlines()


@pytest.mark.long("sdks")
@pytest.mark.parametrize("library", ["gql", "apollo", "apollo by GET", "graphql-request"])
def test_queries_are_retried_and_an_outage_opens_the_breaker(settings, library):
    with Shop() as shop:
        url = f"{shop.url}/graphql"
        messages = send_with_gql(settings, url) if library == "gql" else send_with_node(settings, url, library)
    assert shop.runs == RUNS
    assert "the database is down" in messages[-2]


@pytest.mark.parametrize(("header", "is_repeated"), [(None, False), ("Idempotency-Key", True)])
def test_a_mutation_needs_a_key_even_on_a_safe_path(header, is_repeated):
    with Shop() as shop:
        send_with_gql(build_settings(retries_only_queries=None, idempotency_header=header), f"{shop.url}/graphql")
    assert (shop.runs["pay"] > 1, shop.runs["dailyReport"]) == (is_repeated, 3)
