slug: delivery-slots
name: Delivery slots
author: ann
owner: ann
tags: [slots, peak-season]
state: proposed
is_running: true
revisions:
  - note: ''
    reach: draft
    days_ago: 0.2

document:
  overview:
    project: Greener rounds
    type: bidirectional
    criticality: high
    purpose: >-
      Offer customers delivery slots that fit the vans' rounds, book the one they choose, and tell the shop when a round
      moves.
    impact_if_down: >-
      No new slot can be booked, so no new order can be placed for home delivery; pick-up points (8 % of orders) still work.
  sla:
    rto: PT30M
    rpo: PT1M
    availability_percent: '99.9'
    latency_p99_ms: 600
    error_rate_percent: '1'
    support_hours: 06:00–23:00 every day, on call at night
  parties:
    - role: consumer
      system: order-service
      team: checkout
      contact: 'checkout@groenmarkt.example, #team-checkout'
    - role: provider
      system: delivery-planner
      team: delivery
      contact: 'delivery@groenmarkt.example, #team-delivery'
  topology:
    consumer_service: OrderService
    provider_service: DeliveryPlanner
    gateway: Edge gateway
    queue: delivery.slots
    dead_letter_queue: delivery.slots.dead
    alert_system: PagerDuty
    provider_store: rounds-db
    worker: RoundPublisher
  contracts:
    - name: slots-api
      protocol: rest
      consumer: order-service
      provider: delivery-planner
      idempotent: true
      idempotency_header: Idempotency-Key
      expected_requests_per_minute: 600
      authentication:
        type: oauth2_client_credentials
        header: 'Authorization: Bearer <access token>'
        scopes: [slots.read, slots.book]
        token_endpoint: https://auth.groenmarkt.example/oauth2/token
        rotation_period: P90D
        rotation_process: >-
          The platform team announces the date a week ahead in #platform-changes. Old and new client secret are both valid
          for 24 hours.
      base_urls:
        - {environment: local, url: 'http://localhost:8095/v2'}
        - {environment: staging, url: 'https://delivery.staging.groenmarkt.example/v2'}
        - {environment: production, url: 'https://delivery.groenmarkt.example/v2'}
      operations:
        - name: list-slots
          method: GET
          path: /slots
          summary: Slots of the next six days for a postcode, cheapest round first.
          headers:
            - {name: Authorization, value: Bearer <access token>, required: true}
            - {name: Accept, value: application/json, required: false}
            - {name: X-Request-ID, value: 'a UUID, one per request; echoed in the answer', required: true}
          responses:
            - status: 200
              body_schema: |-
                {
                  "$schema": "https://json-schema.org/draft/2020-12/schema",
                  "type": "object",
                  "required": ["slots", "requestId"],
                  "properties": {
                    "slots": {
                      "type": "array",
                      "items": {
                        "type": "object",
                        "required": ["slotId", "from", "to", "feeCents"],
                        "properties": {
                          "slotId": {"type": "string", "pattern": "^slot_[0-9a-z]{8}$"},
                          "from": {"type": "string", "format": "date-time"},
                          "to": {"type": "string", "format": "date-time"},
                          "feeCents": {"type": "integer", "minimum": 0},
                          "greenChoice": {"type": "boolean"}
                        }
                      }
                    },
                    "requestId": {"type": "string", "format": "uuid"}
                  }
                }
              body_example: |-
                {
                  "slots": [
                    {
                      "slotId": "slot_7tz0k2me",
                      "from": "2026-11-03T17:00:00Z",
                      "to": "2026-11-03T18:00:00Z",
                      "feeCents": 295,
                      "greenChoice": true
                    }
                  ],
                  "requestId": "a2912765-a1a3-46b1-8217-039bbd4f41f1"
                }
        - name: book-slot
          method: POST
          path: /slots/{slotId}/bookings
          summary: Take the slot for an order.
          headers:
            - {name: Authorization, value: Bearer <access token>, required: true}
            - {name: Content-Type, value: application/json, required: true}
            - {name: Accept, value: application/json, required: false}
            - {name: X-Request-ID, value: 'a UUID, one per request; echoed in the answer', required: true}
            - {name: Idempotency-Key, value: the order's id and the operation; the same on every retry, required: true}
          request_schema: |-
            {
              "$schema": "https://json-schema.org/draft/2020-12/schema",
              "type": "object",
              "required": ["orderId", "crates", "metadata"],
              "properties": {
                "orderId": {"type": "string", "pattern": "^ord_[a-z0-9]{10}$"},
                "crates": {"type": "integer", "minimum": 1},
                "metadata": {
                  "type": "object",
                  "required": ["sourceSystem", "timestamp"],
                  "properties": {
                    "sourceSystem": {"type": "string"},
                    "timestamp": {"type": "string", "format": "date-time"}
                  }
                }
              }
            }
          request_example: |-
            {
              "orderId": "ord_7h2k9d0q4m",
              "crates": 3,
              "metadata": {"sourceSystem": "order-service", "timestamp": "2026-11-02T09:13:58Z"}
            }
          responses:
            - status: 201
              body_schema: |-
                {
                  "$schema": "https://json-schema.org/draft/2020-12/schema",
                  "type": "object",
                  "required": ["bookingId", "slotId", "heldUntil", "requestId"],
                  "properties": {
                    "bookingId": {"type": "string", "pattern": "^bk_[0-9a-z]{10}$"},
                    "slotId": {"type": "string", "pattern": "^slot_[0-9a-z]{8}$"},
                    "heldUntil": {"type": "string", "format": "date-time"},
                    "requestId": {"type": "string", "format": "uuid"}
                  }
                }
              body_example: |-
                {
                  "bookingId": "bk_0q8fz61m2d",
                  "slotId": "slot_7tz0k2me",
                  "heldUntil": "2026-11-02T09:43:58Z",
                  "requestId": "40c8a116-3fda-46fe-8272-039d9551f87e"
                }
        - name: release-slot
          method: DELETE
          path: /bookings/{bookingId}
          summary: Give the slot back.
          headers:
            - {name: Authorization, value: Bearer <access token>, required: true}
            - {name: Accept, value: application/json, required: false}
            - {name: X-Request-ID, value: 'a UUID, one per request; echoed in the answer', required: true}
            - {name: Idempotency-Key, value: the order's id and the operation; the same on every retry, required: true}
          responses:
            - status: 200
              body_schema: |-
                {
                  "$schema": "https://json-schema.org/draft/2020-12/schema",
                  "type": "object",
                  "required": ["bookingId", "state", "requestId"],
                  "properties": {
                    "bookingId": {"type": "string", "pattern": "^bk_[0-9a-z]{10}$"},
                    "state": {"type": "string", "enum": ["released"]},
                    "requestId": {"type": "string", "format": "uuid"}
                  }
                }
              body_example: |-
                {
                  "bookingId": "bk_0q8fz61m2d",
                  "state": "released",
                  "requestId": "df001ac7-de11-474b-82cd-039f6d54af0b"
                }
      errors:
        - status: '400'
          code: VALIDATION_ERROR
          action: fix_request
          notes: Log the error; never retry. The consumer built a wrong request.
        - status: '401'
          code: UNAUTHORIZED
          action: refresh_credentials_and_retry_once
          notes: Fetch a new token and try once; a second 401 is an incident.
        - status: '403'
          code: FORBIDDEN
          action: alert_and_stop
          notes: 'Alert engineering: a scope is missing.'
        - status: '404'
          code: NOT_FOUND
          action: check_resource
          notes: Log and check the id; never retry.
        - status: '409'
          code: CONFLICT
          action: skip_as_duplicate
          notes: 'The order has this slot already: read the booking and go on.'
        - status: '422'
          code: BUSINESS_RULE
          action: escalate
          notes: 'The slot is full: show the customer the others; never retry.'
        - status: '429'
          code: RATE_LIMITED
          action: back_off_retry_after
          notes: Wait as long as Retry-After says.
        - status: '500'
          code: INTERNAL_ERROR
          action: retry_with_backoff
          notes: Retry with exponential back-off.
        - status: 502/503
          code: UNAVAILABLE
          action: fail_fast
          notes: Retried while the breaker is closed; fails at once while it is open.
      policy:
        retry:
          max_retries: 2
          retry_on_statuses: [429, 500, 502, 503]
          retry_on_network_errors: true
          strategy: explicit
          delays_ms: [150, 450]
          jitter: full
          attempt_timeout_ms: 1200
        circuit_breaker:
          failure_percent: 50
          window_seconds: 30
          minimum_calls: 50
          open_seconds: 30
          half_open_calls: 2
          alert_after_seconds: 20
        rate_limit:
          requests_per_minute: 2000
          requests_per_minute_action: reject_with_retry_after
          burst_per_second: 80
          burst_action: reject_immediately
          daily_quota: 1500000
          daily_action: reject_and_contact_support
          shared_by_instances: false
          provider_requests_per_minute: 8000
        timeouts:
          connect_ms: 300
          read_ms: 1000
          total_ms: 4500
        environments:
          - environment: staging
            circuit_breaker:
              minimum_calls: 10
            rate_limit:
              requests_per_minute: 1000
              burst_per_second: 40
              daily_quota: 400000
              provider_requests_per_minute: 4000
    - name: order-weight-api
      protocol: rest
      consumer: delivery-planner
      provider: order-service
      idempotent: true
      expected_requests_per_minute: 60
      authentication:
        type: oauth2_client_credentials
        header: 'Authorization: Bearer <access token>'
        scopes: [orders.read]
        token_endpoint: https://auth.groenmarkt.example/oauth2/token
        rotation_period: P90D
        rotation_process: >-
          The platform team announces the date a week ahead in #platform-changes. Old and new client secret are both valid
          for 24 hours.
      base_urls:
        - {environment: local, url: 'http://localhost:8081/v1'}
        - {environment: staging, url: 'https://orders.staging.groenmarkt.example/v1'}
        - {environment: production, url: 'https://orders.groenmarkt.example/v1'}
      operations:
        - name: get-weight
          method: GET
          path: /orders/{orderId}/weight
          summary: Weight and volume of an order, so that the planner knows whether it fits the van.
          headers:
            - {name: Authorization, value: Bearer <access token>, required: true}
            - {name: Accept, value: application/json, required: false}
            - {name: X-Request-ID, value: 'a UUID, one per request; echoed in the answer', required: true}
          responses:
            - status: 200
              body_schema: |-
                {
                  "$schema": "https://json-schema.org/draft/2020-12/schema",
                  "type": "object",
                  "required": ["orderId", "grams", "litres", "coldCrates", "requestId"],
                  "properties": {
                    "orderId": {"type": "string", "pattern": "^ord_[a-z0-9]{10}$"},
                    "grams": {"type": "integer", "minimum": 0},
                    "litres": {"type": "integer", "minimum": 0},
                    "coldCrates": {"type": "integer", "minimum": 0},
                    "requestId": {"type": "string", "format": "uuid"}
                  }
                }
              body_example: |-
                {
                  "orderId": "ord_7h2k9d0q4m",
                  "grams": 23400,
                  "litres": 58,
                  "coldCrates": 1,
                  "requestId": "7d379478-7c48-4798-8328-03a145576598"
                }
      errors:
        - status: '400'
          code: VALIDATION_ERROR
          action: fix_request
          notes: Log the error; never retry. The consumer built a wrong request.
        - status: '401'
          code: UNAUTHORIZED
          action: refresh_credentials_and_retry_once
          notes: Fetch a new token and try once; a second 401 is an incident.
        - status: '403'
          code: FORBIDDEN
          action: alert_and_stop
          notes: 'Alert engineering: a scope is missing.'
        - status: '404'
          code: NOT_FOUND
          action: check_resource
          notes: 'The order was cancelled: take it out of the round.'
        - status: '409'
          code: CONFLICT
          action: skip_as_duplicate
          notes: Does not occur when reading; skip.
        - status: '422'
          code: BUSINESS_RULE
          action: escalate
          notes: Log and escalate; never retry.
        - status: '429'
          code: RATE_LIMITED
          action: back_off_retry_after
          notes: Wait as long as Retry-After says.
        - status: '500'
          code: INTERNAL_ERROR
          action: retry_with_backoff
          notes: Retry with exponential back-off.
        - status: 502/503
          code: UNAVAILABLE
          action: fail_fast
          notes: Retried while the breaker is closed; fails at once while it is open.
      policy:
        retry:
          max_retries: 2
          retry_on_statuses: [429, 500, 502, 503]
          retry_on_network_errors: true
          strategy: exponential
          base_delay_ms: 200
          multiplier: '2'
          max_delay_ms: 2000
          jitter: full
          attempt_timeout_ms: 1500
        circuit_breaker:
          failure_percent: 50
          window_seconds: 60
          minimum_calls: 20
          open_seconds: 30
          half_open_calls: 1
          alert_after_seconds: 30
        rate_limit:
          requests_per_minute: 300
          requests_per_minute_action: reject_with_retry_after
          burst_per_second: 10
          burst_action: reject_immediately
          daily_quota: 100000
          daily_action: reject_and_contact_support
          shared_by_instances: false
          provider_requests_per_minute: 1000
        timeouts:
          connect_ms: 300
          read_ms: 1200
          total_ms: 5500
  events:
    - name: slot.MOVED
      type: example.groenmarkt.delivery.slot.moved.v1
      source: https://delivery.groenmarkt.example/slots
      subject: the booking's id
      published_by: delivery-planner
      consumed_by: [order-service]
      data_schema: |-
        {
          "$schema": "https://json-schema.org/draft/2020-12/schema",
          "type": "object",
          "required": ["entityId", "tenantId", "actorId", "bookingId", "newFrom", "newTo", "newState"],
          "properties": {
            "entityId": {"type": "string", "format": "uuid"},
            "tenantId": {"type": "string", "format": "uuid"},
            "actorId": {"type": "string", "format": "uuid"},
            "bookingId": {"type": "string", "pattern": "^bk_[0-9a-z]{10}$"},
            "newFrom": {"type": "string", "format": "date-time"},
            "newTo": {"type": "string", "format": "date-time"},
            "previousState": {"type": ["string", "null"]},
            "newState": {"type": "string"}
          }
        }
      example: |-
        {
          "specversion": "1.0",
          "type": "example.groenmarkt.delivery.slot.moved.v1",
          "source": "https://delivery.groenmarkt.example/slots",
          "id": "3db841eb-3d8d-4b5f-8059-00a7c8f6e41f",
          "time": "2026-11-03T13:05:40Z",
          "datacontenttype": "application/json",
          "subject": "9f80c83a-9f56-4b12-8ffe-00a5f0f42d92",
          "data": {
            "entityId": "9f80c83a-9f56-4b12-8ffe-00a5f0f42d92",
            "tenantId": "538453d7-5381-421b-827d-000ce812fddb",
            "actorId": "dbefbb9c-dbc4-4bac-80b4-00a9a0f99aac",
            "bookingId": "bk_0q8fz61m2d",
            "newFrom": "2026-11-03T18:00:00Z",
            "newTo": "2026-11-03T19:00:00Z",
            "previousState": "booked",
            "newState": "moved"
          }
        }
  topics:
    - name: delivery.slots
      kind: topic
      broker: kafka-main
      partitions: 6
      replication_factor: 3
      retention: P7D
      key: entityId
      producer: delivery-planner
      consumer_groups: [order-service.slots]
      dead_letter: delivery.slots.dead
    - name: delivery.slots.dead
      kind: topic
      broker: kafka-main
      partitions: 3
      replication_factor: 3
      retention: P21D
      producer: order-service
      consumer_groups: [dead-letter-desk]
  ordering:
    - topic: delivery.slots
      guarantee: strict
      scope: entityId
      notes: 'Partitioned by booking: the last move is the one that holds.'
  deduplication:
    strategy: processed_events
    store: processed_events in orders-db
    window: P30D
    notes: >-
      The event id and the consumer group are inserted first, under a unique key, in the same transaction as the effect.
      A duplicate fails the insert, is logged as “Duplicate event skipped” and acknowledged. 30 days cover the topic's week
      and the three weeks a dead letter may wait.
  consistency:
    model: eventual
    max_lag_seconds: 120
    notes: >-
      A customer may see the old slot for two minutes after the round moved; the mail always names the new one.
  testing:
    pact:
      broker_url: https://pact.groenmarkt.example
      consumer: order-service
      provider: delivery-planner
    environments:
      - name: local
        purpose: Development against a mocked delivery-planner
        trigger: Manual
      - name: staging
        purpose: Full integration with the staging delivery-planner
        trigger: Every merge to main
      - name: production
        purpose: Synthetic monitoring
        trigger: Every 5 minutes
    scenarios:
      - title: A customer books a slot
        kind: happy
        expected: The slot is held for 30 minutes and confirmed with the order.
        how_verified: Automated, in staging, on every merge
      - title: A round moves by an hour
        kind: happy
        expected: The order shows the new slot within two minutes and the customer gets a mail.
        how_verified: Automated, in staging, on every merge
      - title: Provider returns 500
        kind: error
        expected: The circuit breaker opens after its threshold; callers fail at once and the alert is raised.
        how_verified: Fault proxy in staging, every night
      - title: Provider times out
        kind: error
        expected: The retry policy kicks in; the call ends within its total timeout.
        how_verified: Fault proxy in staging, every night
      - title: Auth token expired
        kind: error
        expected: One refresh, one more try, and the call goes through; the retry count is untouched.
        how_verified: Automated, with a token of one second, on every merge
      - title: Rate limit exceeded
        kind: error
        expected: '429 is handled: the caller waits as long as Retry-After says and loses nothing.'
        how_verified: Load test in staging, every Monday
      - title: Duplicate event consumed
        kind: error
        expected: The second delivery changes nothing and is logged as a duplicate.
        how_verified: Automated, in staging, on every merge
  monitoring:
    metrics:
      - name: integration_delivery_slots_requests_total
        type: counter
      - name: integration_delivery_slots_error_rate
        type: gauge
        condition: above
        threshold: '3'
        unit: '%'
        lasting: PT5M
        severity: high
      - name: integration_delivery_slots_latency_p99_ms
        type: histogram
        condition: above
        threshold: '900'
        unit: ms
        lasting: PT5M
        severity: medium
      - name: integration_delivery_slots_circuit_open
        type: gauge
        condition: equals
        threshold: '1'
        lasting: PT0S
        severity: critical
      - name: integration_delivery_slots_dlq_depth
        type: gauge
        condition: above
        threshold: '0'
        unit: messages
        lasting: PT1M
        severity: medium
      - name: integration_delivery_slots_consumer_lag
        type: gauge
        condition: above
        threshold: '200'
        unit: messages
        lasting: PT5M
        severity: high
    tracing:
      headers: [X-Request-ID, traceparent]
      sampling:
        - {environment: local, percent: '100'}
        - {environment: staging, percent: '100'}
        - {environment: production, percent: '10'}
      tool: Tempo
      dashboard_url: https://grafana.groenmarkt.example/d/delivery-slots
    alert_routes:
      - condition: Circuit breaker open
        channel: pagerduty
        target: delivery-on-call
        escalation: On-call engineer at once; the team's lead after 15 minutes
      - condition: Circuit breaker open
        channel: slack
        target: '#delivery-alerts'
        escalation: Read by the team; nobody is woken
      - condition: DLQ depth > 0
        channel: slack
        target: '#delivery-alerts'
        escalation: Investigate within 1 hour, in working hours
      - condition: Error rate > 3 %, or error budget
        channel: pagerduty
        target: delivery-on-call
        escalation: On-call engineer
      - condition: Latency or consumer lag
        channel: slack
        target: '#delivery-alerts'
        escalation: Investigate within 1 hour, in working hours
