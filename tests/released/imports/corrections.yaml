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

- reason: The API guessed which column is the protocol, and so turned the sides around that earlier releases had read.
  test: tests/api/authoring/test_landscape_corrections.py::test_the_api_reads_the_source_as_the_consumer_where_it_would_have_to_guess
  wrong_until: 0.6.0
  differences:
    - 'sheet From,To,Channel * > integrations > *: gone'
    - 'sheet From,To,Via * > integrations > *: gone'
    - 'sheet ID,Source,Target,Via * > integrations > *'
    - 'sheet Source,Target,Method,Status * > kiosk-to-prices > document > *: gone'
    - 'sheet Source,Target,Via,Status * > document > *: gone'
    - 'sheet * > roles > *: "" became *'
