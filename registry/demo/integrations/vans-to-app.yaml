slug: vans-to-app
name: Vans to app
author: ann
tags: [events, vans]
state: active
revisions:
  - note: Customers see their van on the map for the last ten stops.
    reach: approved
    days_ago: 33.9

document:
  overview:
    project: Greener rounds
    type: asynchronous
    criticality: medium
    purpose: >-
      Show customers where their van is and when it will ring, so that they are at home and drivers need not wait.
    impact_if_down: >-
      The app shows the booked hour instead of the minute. More customers call; about one in thirty is not at home.
  sla:
    rto: PT2H
    rpo: PT10M
    availability_percent: '99.5'
    latency_p99_ms: 4000
    error_rate_percent: '2'
    support_hours: 06:00–23:00 every day
  parties:
    - role: consumer
      system: customer-app
      team: customer
      contact: 'customer@groenmarkt.example, #team-customer'
    - role: consumer
      system: notification-service
      team: customer
      contact: 'customer@groenmarkt.example, #team-customer'
    - role: provider
      system: van-tracker
      team: delivery
      contact: 'delivery@groenmarkt.example, #team-delivery'
  topology:
    consumer_service: CustomerApp
    provider_service: VanTracker
    queue: vans.positions
    dead_letter_queue: vans.positions.dead
    alert_system: PagerDuty
    provider_store: positions-db
    worker: PositionPublisher
  contracts:
    - name: van-stream
      protocol: amqp
      consumer: customer-app
      provider: van-tracker
      idempotent: true
      authentication:
        type: mtls
        header: client certificate
        rotation_period: P90D
        rotation_process: Renewed by the platform's certificate manager two weeks before they expire.
      definition:
        exchange: vans
        exchange_type: topic
        routing_key: vans.positions
      policy:
        retry:
          max_retries: 3
          retry_on_network_errors: true
          strategy: exponential
          base_delay_ms: 500
          multiplier: '2'
          max_delay_ms: 10000
          jitter: full
          attempt_timeout_ms: 5000
  events:
    - name: van.POSITION
      type: example.groenmarkt.delivery.van.position.v1
      source: https://vans.groenmarkt.example/rounds
      subject: the round's id
      published_by: van-tracker
      consumed_by: [customer-app]
      data_schema: |-
        {
          "$schema": "https://json-schema.org/draft/2020-12/schema",
          "type": "object",
          "required": [
            "entityId",
            "tenantId",
            "actorId",
            "stopsToGo",
            "latitudeMicrodegrees",
            "longitudeMicrodegrees",
            "newState"
          ],
          "properties": {
            "entityId": {"type": "string", "format": "uuid"},
            "tenantId": {"type": "string", "format": "uuid"},
            "actorId": {"type": "string", "format": "uuid"},
            "stopsToGo": {"type": "integer", "minimum": 0},
            "latitudeMicrodegrees": {"type": "integer"},
            "longitudeMicrodegrees": {"type": "integer"},
            "previousState": {"type": ["string", "null"]},
            "newState": {"type": "string"}
          }
        }
      example: |-
        {
          "specversion": "1.0",
          "type": "example.groenmarkt.delivery.van.position.v1",
          "source": "https://vans.groenmarkt.example/rounds",
          "id": "6be302d5-6bb3-4e61-83e7-00ba391205a1",
          "time": "2026-11-03T17:21:10Z",
          "datacontenttype": "application/json",
          "subject": "cdab8924-cd7c-4e14-838c-00b8610f4f14",
          "data": {
            "entityId": "cdab8924-cd7c-4e14-838c-00b8610f4f14",
            "tenantId": "538453d7-5381-421b-827d-000ce812fddb",
            "actorId": "0a1a7c86-09ea-4eae-8442-00bc1114bc2e",
            "stopsToGo": 4,
            "latitudeMicrodegrees": 52370216,
            "longitudeMicrodegrees": 4895168,
            "previousState": null,
            "newState": "on_the_way"
          }
        }
    - name: van.ARRIVING
      type: example.groenmarkt.delivery.van.arriving.v1
      source: https://vans.groenmarkt.example/rounds
      subject: the round's id
      published_by: van-tracker
      consumed_by: [customer-app, notification-service]
      data_schema: |-
        {
          "$schema": "https://json-schema.org/draft/2020-12/schema",
          "type": "object",
          "required": ["entityId", "tenantId", "actorId", "orderId", "minutesToGo", "newState"],
          "properties": {
            "entityId": {"type": "string", "format": "uuid"},
            "tenantId": {"type": "string", "format": "uuid"},
            "actorId": {"type": "string", "format": "uuid"},
            "orderId": {"type": "string", "pattern": "^ord_[a-z0-9]{10}$"},
            "minutesToGo": {"type": "integer", "minimum": 0},
            "previousState": {"type": ["string", "null"]},
            "newState": {"type": "string"}
          }
        }
      example: |-
        {
          "specversion": "1.0",
          "type": "example.groenmarkt.delivery.van.arriving.v1",
          "source": "https://vans.groenmarkt.example/rounds",
          "id": "9a0dc3bf-99d9-4163-8775-00cca92d2723",
          "time": "2026-11-03T17:36:02Z",
          "datacontenttype": "application/json",
          "subject": "cdab8924-cd7c-4e14-838c-00b8610f4f14",
          "data": {
            "entityId": "cdab8924-cd7c-4e14-838c-00b8610f4f14",
            "tenantId": "538453d7-5381-421b-827d-000ce812fddb",
            "actorId": "38453d70-3810-41b0-87d0-00ce812fddb0",
            "orderId": "ord_7h2k9d0q4m",
            "minutesToGo": 6,
            "previousState": "on_the_way",
            "newState": "arriving"
          }
        }
  topics:
    - name: vans.positions
      kind: topic
      broker: kafka-main
      partitions: 24
      replication_factor: 3
      retention: P1D
      key: entityId
      producer: van-tracker
      consumer_groups: [customer-app.map, notification-service.arrivals]
      dead_letter: vans.positions.dead
      retry: {max_retries: 3, strategy: exponential, base_delay_ms: 500, multiplier: '2', max_delay_ms: 10000, jitter: full}
    - name: vans.positions.dead
      kind: topic
      broker: kafka-main
      partitions: 3
      replication_factor: 3
      retention: P7D
      producer: customer-app
      consumer_groups: [dead-letter-desk]
  ordering:
    - topic: vans.positions
      guarantee: strict
      scope: entityId
      notes: Partitioned by round, so that a van never jumps back on the map.
  deduplication:
    strategy: processed_events
    store: processed_events in app-db
    window: P14D
    notes: >-
      Only van.ARRIVING is remembered, so that nobody gets two messages; a position that comes twice does no harm.
  consistency:
    model: eventual
    max_lag_seconds: 30
    notes: The map says “seen half a minute ago” when it is older.
  testing:
    environments:
      - name: local
        purpose: Development against a mocked van-tracker
        trigger: Manual
      - name: staging
        purpose: Full integration with the staging van-tracker
        trigger: Every merge to main
      - name: production
        purpose: Synthetic monitoring
        trigger: Every 5 minutes
    scenarios:
      - title: A van is four stops away
        kind: happy
        expected: The app shows it on the map within four seconds.
        how_verified: Automated, in staging, on every merge
      - title: A van is six minutes away
        kind: happy
        expected: One push message is sent to the customer of the next stop.
        how_verified: Automated, in staging, on every merge
      - title: Provider returns 500
        kind: error
        expected: 'The app''s handler fails: three retries with growing waits, then the message becomes a dead letter.'
        how_verified: Fault proxy in staging, every night
      - title: Provider times out
        kind: error
        expected: 'A van in a tunnel sends nothing: the app says how old the position is.'
        how_verified: Fault proxy in staging, every night
      - title: Auth token expired
        kind: error
        expected: The consumer reconnects with the renewed certificate.
        how_verified: Automated, with a token of one second, on every merge
      - title: Rate limit exceeded
        kind: error
        expected: At 900 positions a second the consumer keeps only the latest of each round.
        how_verified: Load test in staging, every Monday
      - title: Duplicate event consumed
        kind: error
        expected: The second delivery changes nothing and is logged as a duplicate.
        how_verified: Automated, in staging, on every merge
  monitoring:
    metrics:
      - name: integration_vans_app_requests_total
        type: counter
      - name: integration_vans_app_error_rate
        type: gauge
        condition: above
        threshold: '5'
        unit: '%'
        lasting: PT5M
        severity: high
      - name: integration_vans_app_latency_p99_ms
        type: histogram
        condition: above
        threshold: '8000'
        unit: ms
        lasting: PT5M
        severity: medium
      - name: integration_vans_app_dlq_depth
        type: gauge
        condition: above
        threshold: '0'
        unit: messages
        lasting: PT1M
        severity: medium
      - name: integration_vans_app_consumer_lag
        type: gauge
        condition: above
        threshold: '2000'
        unit: messages
        lasting: PT5M
        severity: high
    tracing:
      headers: [X-Request-ID, traceparent]
      sampling:
        - {environment: local, percent: '100'}
        - {environment: staging, percent: '100'}
        - {environment: production, percent: '1'}
      tool: Tempo
      dashboard_url: https://grafana.groenmarkt.example/d/vans-app
    alert_routes:
      - condition: DLQ depth > 0
        channel: slack
        target: '#customer-alerts'
        escalation: Investigate within 1 hour, in working hours
      - condition: Error rate > 5 %, or error budget
        channel: pagerduty
        target: customer-on-call
        escalation: On-call engineer
      - condition: Latency or consumer lag
        channel: slack
        target: '#customer-alerts'
        escalation: Investigate within 1 hour, in working hours
