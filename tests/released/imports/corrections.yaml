# What releases wrongly made of a file. "List a correction" in CONTRIBUTING.md explains the entries.

- reason: An event without an envelope got an example in a made-up CloudEvents envelope.
  test: tests/registry/formats/importers/descriptions/test_asyncapi.py::test_example_of_a_plain_event_gets_no_envelope
  wrong_until: 0.4.0
  differences:
    - 'lockers.asyncapi.yaml > events > * > example > *'
    - 'orders.asyncapi2.json > events > 1 > example > *: gone'
    - 'van-positions.asyncapi3.yaml > events > * > example > *: gone'

- reason: An example that its own schema refuses was imported.
  test: tests/registry/formats/importers/descriptions/test_asyncapi.py::test_example_that_fails_its_schema_is_left_out_with_a_reason
  wrong_until: 0.4.0
  differences:
    - 'orders.asyncapi2.json > events > 0 > example: gone'

- reason: A channel that no operation uses got a producer and a consumer.
  test: tests/registry/formats/importers/descriptions/test_asyncapi.py::test_channel_without_operations_gets_no_sides
  wrong_until: 0.4.0
  differences:
    - 'sheet apiVersion* > *-to-van-tracker > document > topics > ? > producer: gone'
    - 'sheet apiVersion* > *-to-van-tracker > document > topics > ? > consumer_groups: gone'

- reason: A WebSocket's address became an HTTP address. The served endpoint is the same for both.
  test: tests/registry/formats/importers/descriptions/test_asyncapi.py::test_a_websocket_becomes_a_contract_of_frames
  wrong_until: 0.9.0
  differences:
    - 'positions.asyncapi3.yaml > contracts > 0 > base_urls > 0 > url: "https://*" became "wss://*"'
