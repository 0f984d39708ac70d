"""What public API descriptions contain."""

from .corpus import LARGE_API, PUBLIC

Counts = tuple[str, int, int, int, int]
"""The format, and the numbers of operations, frames, events and topics."""
OWN_COUNTS: dict[str, Counts] = {
    LARGE_API: ("openapi", 200, 0, 0, 0),
    "lockers.openapi.yaml": ("openapi", 1, 0, 0, 0),
    "lockers.asyncapi.yaml": ("asyncapi", 0, 0, 4, 4),
    "members.asyncapi.yaml": ("asyncapi", 0, 0, 1, 1),
}
PUBLIC_COUNTS: dict[str, Counts] = {
    "asyncapi2-spring-cloud-stream-nulls.yaml": ("asyncapi", 0, 0, 3, 2),
    "asyncapi2-streetlights.json": ("asyncapi", 0, 0, 3, 4),
    "asyncapi2-user-signedup-avro.yaml": ("asyncapi", 0, 0, 1, 1),
    "asyncapi3-adeo-kafka-request-reply.yml": ("asyncapi", 0, 0, 2, 2),
    "asyncapi3-gitter-streaming.yml": ("asyncapi", 0, 2, 0, 0),
    "asyncapi3-slack-rtm.yml": ("asyncapi", 0, 47, 0, 0),
    "asyncapi3-streetlights-kafka.yml": ("asyncapi", 0, 0, 3, 4),
    "graphql-payment-service.graphql": ("graphql", 21, 0, 0, 0),
    "openapi-invalid-single-error.json": ("openapi", 2, 0, 0, 0),
    "openapi3-flagsmith-800kB.yaml": ("openapi", 200, 0, 0, 0),
    "openapi3-microcks.yaml": ("openapi", 50, 0, 0, 0),
    "openapi3-schema-registry-v7.json": ("openapi", 42, 0, 0, 0),
    "openapi30-petstore.json": ("openapi", 3, 0, 0, 0),
    "openapi31-ofrep.yaml": ("openapi", 2, 0, 0, 0),
    "proto-etcd-kv.proto": ("proto", 0, 0, 1, 0),
    "proto-etcd-rpc.proto": ("proto", 42, 0, 0, 0),
}
EXPECTED = OWN_COUNTS | (PUBLIC_COUNTS if PUBLIC else {})
