slug: orders-to-stock
name: Orders to stock
author: ann
owner: ann
tags: [peak-season]
state: active
revisions:
  - note: Reservations move from the nightly batch to calls, so that what the shop shows can be delivered.
    reach: approved
    days_ago: 61.2

document:
  overview:
    project: Promise what we have
    type: synchronous
    criticality: critical
    purpose: >-
      Hold the articles of an order in the warehouse of the customer's region, so that we never sell what we cannot deliver.
    impact_if_down: >-
      Orders cannot be confirmed. The shop goes on in “we will mail you” mode for 20 minutes; after that about 1,400 orders
      an hour are lost at peak.
  sla:
    rto: PT20M
    rpo: PT1M
    availability_percent: '99.95'
    latency_p99_ms: 150
    error_rate_percent: '0.5'
    support_hours: 24×7, on call
  parties:
    - role: consumer
      system: order-service
      team: checkout
      contact: 'checkout@groenmarkt.example, #team-checkout'
    - role: provider
      system: stock-service
      team: fulfilment
      contact: 'fulfilment@groenmarkt.example, #team-fulfilment'
  topology:
    consumer_service: OrderService
    provider_service: StockService
    gateway: Service mesh
    alert_system: PagerDuty
    provider_store: stock-db
  contracts:
    - name: stock-grpc
      protocol: grpc
      consumer: order-service
      provider: stock-service
      idempotent: true
      idempotency_header: idempotency-key
      expected_requests_per_minute: 1800
      authentication:
        type: mtls
        header: client certificate of the mesh
        rotation_period: P30D
        rotation_process: The mesh renews certificates by itself ten days before they expire; nobody has to act.
      base_urls:
        - {environment: local, url: 'http://localhost:9084'}
        - {environment: staging, url: 'https://stock.staging.groenmarkt.example:443'}
        - {environment: production, url: 'https://stock.groenmarkt.example:443'}
        - {environment: belgium, url: 'https://stock.be.groenmarkt.example:443'}
      definition:
        proto: |
          syntax = "proto3";

          package groenmarkt.stock.v1;

          import "google/protobuf/timestamp.proto";

          service Stock {
            rpc Reserve (ReserveRequest) returns (Reservation);
            rpc Release (ReleaseRequest) returns (Reservation);
            rpc WatchAvailability (WatchRequest) returns (stream Availability);
          }

          message ReserveRequest {
            string id = 1;
            string tenant_id = 2;
            string order_id = 3;
            repeated Line lines = 4;
            google.protobuf.Timestamp delivery_day = 5;
          }

          message Line {
            string article_id = 1;
            uint32 quantity = 2;
            bool replacement_allowed = 3;
          }

          message ReleaseRequest {
            string id = 1;
            string tenant_id = 2;
          }

          message Reservation {
            string id = 1;
            ReservationState state = 2;
            repeated Line missing = 3;
            google.protobuf.Timestamp created_at = 4;
          }

          enum ReservationState {
            RESERVATION_STATE_UNSPECIFIED = 0;
            RESERVATION_STATE_HELD = 1;
            RESERVATION_STATE_PARTIAL = 2;
            RESERVATION_STATE_RELEASED = 3;
          }

          message WatchRequest {
            string id = 1;
            string tenant_id = 2;
            repeated string article_ids = 3;
          }

          message Availability {
            string article_id = 1;
            uint32 available = 2;
            google.protobuf.Timestamp counted_at = 3;
          }
      errors:
        - status: INVALID_ARGUMENT
          code: VALIDATION_ERROR
          action: fix_request
          notes: Log the error; never retry.
        - status: UNAUTHENTICATED
          code: UNAUTHORIZED
          action: alert_and_stop
          notes: 'The client certificate is not accepted: alert engineering.'
        - status: PERMISSION_DENIED
          code: FORBIDDEN
          action: alert_and_stop
          notes: 'Alert engineering: the caller is not on the allow list.'
        - status: NOT_FOUND
          code: NOT_FOUND
          action: check_resource
          notes: Log and check the article or reservation id.
        - status: ALREADY_EXISTS
          code: CONFLICT
          action: skip_as_duplicate
          notes: 'The reservation exists: read it and go on.'
        - status: FAILED_PRECONDITION
          code: BUSINESS_RULE
          action: escalate
          notes: 'Not enough stock: tell the customer, never retry.'
        - status: RESOURCE_EXHAUSTED
          code: RATE_LIMITED
          action: back_off_retry_after
          notes: Wait as long as the retry-after trailer says.
        - status: INTERNAL
          code: INTERNAL_ERROR
          action: retry_with_backoff
          notes: Retry with exponential back-off.
        - status: UNAVAILABLE
          code: UNAVAILABLE
          action: fail_fast
          notes: Retried while the breaker is closed; fails at once while it is open.
      policy:
        retry:
          max_retries: 2
          retry_on_network_errors: true
          strategy: exponential
          base_delay_ms: 50
          multiplier: '2'
          max_delay_ms: 500
          jitter: full
          attempt_timeout_ms: 400
        circuit_breaker:
          failure_percent: 50
          window_seconds: 20
          minimum_calls: 100
          open_seconds: 15
          half_open_calls: 3
          alert_after_seconds: 10
        rate_limit:
          requests_per_minute: 4000
          requests_per_minute_action: reject_with_retry_after
          burst_per_second: 150
          burst_action: reject_immediately
          daily_quota: 4000000
          daily_action: reject_and_contact_support
          shared_by_instances: false
          provider_requests_per_minute: 15000
        timeouts:
          connect_ms: 100
          read_ms: 300
          total_ms: 1500
        environments:
          - environment: staging
            circuit_breaker:
              minimum_calls: 20
            rate_limit:
              requests_per_minute: 2400
              burst_per_second: 100
              daily_quota: 1000000
              provider_requests_per_minute: 8000
  deduplication:
    strategy: natural_key
    store: unique index on (tenant_id, order_id) in stock-db
    window: P30D
    notes: A second Reserve for the same order answers with the reservation that exists.
  consistency:
    model: strong
    max_lag_seconds: 0
    notes: >-
      A held reservation is counted at once. The stream of availability may lag five seconds and is only a hint for the
      shop.
  saga:
    orchestrator: order-service
    steps:
      - name: Reserve stock
        service: stock-service
        action: Stock.Reserve
        compensation: Stock.Release
        notes: A reservation lapses by itself after 30 minutes, so a lost release does no lasting harm.
      - name: Book delivery slot
        service: delivery-planner
        action: POST /v2/slots/{slotId}/bookings
        compensation: DELETE /v2/bookings/{bookingId}
        notes: The slot is free again at once; another customer may take it in the meantime.
      - name: Reserve payment
        service: payment-service
        action: POST /v1/payments
        compensation: DELETE /v1/payments/{paymentId}
        notes: Banks may show the reservation for up to five days although it was released.
      - name: Confirm order
        service: order-service
        action: publish order.CONFIRMED
        compensation: none needed
        notes: 'The last step: it succeeds or is retried until it does.'
  testing:
    pact:
      broker_url: https://pact.groenmarkt.example
      consumer: order-service
      provider: stock-service
    environments:
      - name: local
        purpose: Development against a mocked stock-service
        trigger: Manual
      - name: staging
        purpose: Full integration with the staging stock-service
        trigger: Every merge to main
      - name: production
        purpose: Synthetic monitoring
        trigger: Every 5 minutes
    scenarios:
      - title: All articles are available
        kind: happy
        expected: The whole order is held and the reservation says so.
        how_verified: Automated, in staging, on every merge
      - title: Two of twelve articles are short
        kind: happy
        expected: A partial reservation names the missing lines; the customer is offered replacements.
        how_verified: Automated, in staging, on every merge
      - title: Provider returns 500
        kind: error
        expected: >-
          INTERNAL is retried; after half of 100 calls in 20 s failed the breaker opens and the shop goes into “we will
          mail you” mode.
        how_verified: Fault proxy in staging, every night
      - title: Provider times out
        kind: error
        expected: The retry policy kicks in; the call ends within its total timeout.
        how_verified: Fault proxy in staging, every night
      - title: Auth token expired
        kind: error
        expected: >-
          An expired client certificate is refused with UNAUTHENTICATED: nothing is retried and engineering is alerted.
        how_verified: Automated, with a token of one second, on every merge
      - title: Rate limit exceeded
        kind: error
        expected: 'RESOURCE_EXHAUSTED is handled: the caller waits as long as the trailer says.'
        how_verified: Load test in staging, every Monday
      - title: Duplicate event consumed
        kind: error
        expected: A second Reserve for the same order answers with the first reservation; stock is held once.
        how_verified: Automated, in staging, on every merge
  monitoring:
    metrics:
      - name: integration_orders_stock_requests_total
        type: counter
      - name: integration_orders_stock_error_rate
        type: gauge
        condition: above
        threshold: '2'
        unit: '%'
        lasting: PT5M
        severity: high
      - name: integration_orders_stock_latency_p99_ms
        type: histogram
        condition: above
        threshold: '250'
        unit: ms
        lasting: PT5M
        severity: medium
      - name: integration_orders_stock_circuit_open
        type: gauge
        condition: equals
        threshold: '1'
        lasting: PT0S
        severity: critical
    tracing:
      headers: [X-Request-ID, traceparent]
      sampling:
        - {environment: local, percent: '100'}
        - {environment: staging, percent: '100'}
        - {environment: production, percent: '5'}
      tool: Tempo
      dashboard_url: https://grafana.groenmarkt.example/d/orders-stock
    alert_routes:
      - condition: Circuit breaker open
        channel: pagerduty
        target: checkout-on-call
        escalation: On-call engineer at once; the team's lead after 15 minutes
      - condition: Circuit breaker open
        channel: slack
        target: '#checkout-alerts'
        escalation: Read by the team; nobody is woken
      - condition: Error rate > 2 %, or error budget
        channel: pagerduty
        target: checkout-on-call
        escalation: On-call engineer
      - condition: Latency
        channel: slack
        target: '#checkout-alerts'
        escalation: Investigate within 1 hour, in working hours
