# The record of a kind is a variant of `common`. Each edit is a variant of that record, and stands below its verdict.
common:
  overview: {project: Checkout, type: synchronous, criticality: low, purpose: Take payments.}
  parties:
    - {role: consumer, system: order-service, team: checkout, contact: checkout@example.com}
    - {role: provider, system: billing-service, team: payments, contact: payments@example.com}
  contracts:
    - name: link
      consumer: order-service
      provider: billing-service
      idempotent: true
      authentication: {type: mtls}
      base_urls: [{environment: production, url: 'https://payments.example.com/v1'}]
      policy:
        retry: {max_retries: 0}
        timeouts: {connect_ms: 500, read_ms: 2000, total_ms: 10000}

kinds:
  rest:
    record:
      contracts.0.protocol: rest
      contracts.0.authentication: {type: oauth2_client_credentials, token_endpoint: 'https://auth.example.com/token'}
      contracts.0.definition: {schedule: every 15 minutes}
      contracts.0.operations:
        - name: order
          method: GET
          path: /orders/{id}
          parameters: [{name: id, location: path}, {name: page, location: query}]
          responses: [{status: 200}]
    harmless:
      purpose: {overview.purpose: Take all payments.}
      contact: {parties.1.contact: pay@example.com}
      required-path-parameter: {contracts.0.operations.0.parameters.0.required: true}
      same-runs: {contracts.0.definition.schedule: '*/15 * * * *'}
      further-url: {contracts.0.base_urls: [{environment: production, url: 'https://payments.example.com/v1'}, {environment: staging, url: 'https://pay.example.com'}]}
      note: {notes: [{title: Background, section: overview, text: It began in 2020.}]}
      scenario: {testing: {scenarios: [{title: Happy payment, kind: happy, expected: It is paid.}]}}
    not_compared:
      other-host: {contracts.0.base_urls.0.url: 'https://pay.example.com/v1'}
    breaking:
      required-query-parameter: {contracts.0.operations.0.parameters.1.required: true}
  csv:
    record:
      overview.type: file_based
      contracts.0.protocol: file
      contracts.0.base_urls: null
      contracts.0.definition:
        file_pattern: settlement-{date}.csv
        file_format: csv
        delimiter: semicolon
        file_encoding: UTF-8
        location: sftp://files.example.com/out
        written_by: provider
        schedule: 0 2 * * * Europe/Amsterdam
        deadline: 04:00 Europe/Amsterdam
        columns: [{name: id, type: text, required: true}, {name: amount, type: decimal, description: In eurros}]
    harmless:
      required-column: {contracts.0.definition.columns.1.required: true}
      same-runs: {contracts.0.definition.schedule: 0 2 */1 * * Europe/Amsterdam}
      same-runs-in-words: {contracts.0.definition.schedule: daily at 02:00 Europe/Amsterdam}
      same-runs-in-deadlines-zone: {contracts.0.definition.schedule: 0 2 * * *}
      bad-file: {contracts.0.definition.bad_file: It is moved to /rejected}
    reworded:
      description: {contracts.0.definition.columns.1.description: In euros}
      first-description: {contracts.0.definition.columns.0.description: The order}
      no-description: {contracts.0.definition.columns.1.description: null}
    not_compared:
      other-runs: {contracts.0.definition.schedule: 0 2 * * MON Europe/Amsterdam}
      other-deadline: {contracts.0.definition.deadline: 05:00 Europe/Amsterdam}
    breaking:
      description-and-type: {contracts.0.definition.columns.1.description: In cents, contracts.0.definition.columns.1.type: integer}
      renamed-column: {contracts.0.definition.columns.1.name: total}
      other-folder: {contracts.0.definition.location: 'sftp://files.example.com/new'}
  fixed-width:
    record:
      overview.type: file_based
      contracts.0.protocol: file
      contracts.0.base_urls: null
      contracts.0.definition:
        file_pattern: pay-*.txt
        file_format: fixed_width
        location: sftp://files.example.com/out
        schedule: 0 * * * *
        columns:
          - {name: id, start: 1, length: 8, type: text, description: The ordre}
          - {name: amount, start: 9, length: 12, description: In eurros}
    harmless:
      same-runs: {contracts.0.definition.schedule: 0 */1 * * *}
    reworded:
      description-beside-type: {contracts.0.definition.columns.0.description: The order}
    not_compared:
      description: {contracts.0.definition.columns.1.description: In euros}
      rule-in-description: {contracts.0.definition.columns.0.description: 'The ordre; Format: YYMMDD'}
    breaking:
      longer-field: {contracts.0.definition.columns.1.length: 14}
  layout-in-words:
    record:
      overview.type: file_based
      contracts.0.protocol: file
      contracts.0.base_urls: null
      contracts.0.definition:
        file_pattern: pay-*.txt
        file_format: fixed_width
        columns: [{name: amount, description: Positions 1 to 12}]
    not_compared:
      description: {contracts.0.definition.columns.0.description: Positions 1 to 14}
  saga:
    record:
      contracts.0.protocol: rest
      contracts.0.operations: [{name: order, method: GET, path: /orders, responses: [{status: 200}]}]
      saga:
        orchestrator: order-service
        steps:
          - {name: Pay, service: billing-service, action: POST /payments, compensation: 'DELETE /payments/{id}'}
          - {name: Confirm, service: order-service, action: POST /confirmations, compensation: POST /cancellations}
    harmless:
      purpose: {overview.purpose: Take all payments.}
    not_compared:
      other-compensation: {saga.steps.0.compensation: POST /refunds}
  protobuf:
    record:
      contracts.0.protocol: grpc
      contracts.0.definition: {proto: 'syntax = "proto3"; service Pay { rpc Get (Id) returns (Id); } message Id { string id = 1; }'}
    harmless:
      comment: {contracts.0.definition.proto: 'syntax = "proto3"; /* Pays. */ service Pay { rpc Get (Id) returns (Id); } message Id { string id = 1; }'}
      new-field: {contracts.0.definition.proto: 'syntax = "proto3"; service Pay { rpc Get (Id) returns (Id); } message Id { string id = 1; int32 n = 2; }'}
    breaking:
      other-type: {contracts.0.definition.proto: 'syntax = "proto3"; service Pay { rpc Get (Id) returns (Id); } message Id { int32 id = 1; }'}
  graphql:
    record:
      contracts.0.protocol: graphql
      contracts.0.definition: {graphql: 'type Query { total: Int }'}
    harmless:
      comment: {contracts.0.definition.graphql: '"All reads" type Query { total: Int }'}
      new-field: {contracts.0.definition.graphql: 'type Query { total: Int, count: Int }'}
    breaking:
      other-type: {contracts.0.definition.graphql: 'type Query { total: String }'}
  websocket:
    record:
      overview.type: bidirectional
      contracts.0.protocol: websocket
      contracts.0.definition:
        frames: [{name: paid, sent_by: provider, example: '{"id": 1}'}]
    harmless:
      other-example: {contracts.0.definition.frames.0.example: '{"id": 2}'}
    breaking:
      renamed-frame: {contracts.0.definition.frames.0.name: settled}
  amqp:
    record:
      overview.type: asynchronous
      contracts.0.protocol: amqp
      contracts.0.base_urls: null
      contracts.0.definition: {exchange: orders, exchange_type: topic, routing_key: order.*}
      topics: [{name: orders, kind: queue, producer: billing-service}]
    harmless:
      new-header: {contracts.0.definition.message_headers: [{name: tenant}]}
    breaking:
      other-key: {contracts.0.definition.routing_key: order.paid}
  soap:
    record:
      contracts.0.protocol: soap
      notes: [{title: Operations, section: contracts, text: GetOrder returns an order.}]
    harmless:
      longer-timeout: {contracts.0.policy.timeouts.total_ms: 12000}
    not_compared:
      note: {notes.0.text: GetOrder returns one order.}
  events:
    record:
      overview.type: asynchronous
      contracts: null
      events:
        - name: paid
          type: com.example.payment.paid.v1
          source: https://payments.example.com
          topic: payments
          published_by: billing-service
          consumed_by: [order-service]
          sender_addresses: 192.0.2.0/28
          data_schema: '{"type": "object", "properties": {"id": {"type": "string"}}}'
      topics: [{name: payments, kind: topic, partitions: 3, retention: P7D, producer: billing-service, consumer_groups: [order-service]}]
    harmless:
      described-field: {events.0.data_schema: '{"type": "object", "properties": {"id": {"type": "string", "description": "The order"}}}'}
      longer-retention: {topics.0.retention: P14D}
      more-partitions: {topics.0.partitions: 6}
    breaking:
      other-type: {events.0.type: com.example.payment.paid.v2}
