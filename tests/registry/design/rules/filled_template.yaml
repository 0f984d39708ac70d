# The Integration Design Document with its blanks filled in, and nothing else.
overview:
  project: Self-service returns
  type: bidirectional
  criticality: high
  purpose: Pay customers back as soon as their returned parcel has been inspected.
  impact_if_down: Refunds wait, and support calls rise after one day.
sla:
  rto: PT4H
  rpo: PT0S
parties:
- role: consumer
  system: returns-portal
  team: aftersales
  contact: '#aftersales'
- role: provider
  system: refund-service
  team: finance-tech
  contact: '#finance-tech'
topology:
  gateway: Kong
  alert_system: PagerDuty
  provider_store: PostgreSQL
contracts:
- name: refunds-api
  protocol: rest
  consumer: returns-portal
  provider: refund-service
  idempotent: true
  idempotency_header: X-Idempotency-Key
  authentication:
    type: oauth2_client_credentials
    header: 'Authorization: Bearer <token>'
    token_endpoint: https://127.0.0.1:9150/oauth/token
    rotation_period: P90D
    rotation_process: Vault
  base_urls:
  - environment: production
    url: https://127.0.0.1:9151/v1
  - environment: staging
    url: https://127.0.0.1:9152/v1
  operations:
  - method: POST
    path: /refunds
    headers:
    - name: Authorization
      value: Bearer <token>
    - name: Content-Type
      value: application/json
    - name: Accept
      value: application/json
    - name: X-Request-ID
      value: A UUID for each request
    - name: X-Idempotency-Key
      value: The same for all attempts of a call
      required: true
    request_example: '{"returnId": "R-1001", "amount": 49.90, "currency": "EUR", "metadata": {"sourceSystem": "returns-portal",
      "timestamp": "2027-01-05T10:00:00Z"}}'
    responses:
    - status: 201
      body_example: '{"refundId": "F-77", "status": "PENDING", "requestId": "7c1e"}'
  - method: GET
    path: /refunds/{refundId}
    responses:
    - status: 200
      body_example: '{"refundId": "F-77", "status": "PAID", "requestId": "7c1e"}'
  errors:
  - status: '400'
    code: VALIDATION_ERROR
    action: fix_request
  - status: '401'
    code: UNAUTHORIZED
    action: refresh_credentials_and_retry_once
  - status: '403'
    code: FORBIDDEN
    action: alert_and_stop
  - status: '404'
    code: NOT_FOUND
    action: check_resource
  - status: '409'
    code: CONFLICT
    action: skip_as_duplicate
  - status: '422'
    code: BUSINESS_RULE
    action: escalate
  - status: '429'
    code: RATE_LIMITED
    action: back_off_retry_after
  - status: '500'
    code: INTERNAL_ERROR
    action: retry_with_backoff
  - status: '502/503'
    code: UNAVAILABLE
    action: fail_fast
    notes: Retried while the breaker is closed; fails at once while it is open.
  - status: '402'
    code: INSUFFICIENT_FUNDS
    action: alert_and_stop
  policy:
    retry:
      max_retries: 3
      retry_on_statuses:
      - 429
      - 500
      - 502
      - 503
      retry_on_network_errors: true
      strategy: exponential
      delays_ms:
      - 200
      - 400
      - 800
      jitter: full
      attempt_timeout_ms: 3000
    circuit_breaker:
      failure_percent: 50
      window_seconds: 60
      open_seconds: 30
      half_open_calls: 1
      alert_after_seconds: 120
    rate_limit:
      requests_per_minute: 600
      requests_per_minute_action: reject_with_retry_after
      burst_per_second: 50
      burst_action: reject_immediately
      daily_quota: 200000
      shared_by_instances: false  # the template has no blank for it, but a daily quota needs it
      daily_action: reject_and_contact_support
    timeouts:
      connect_ms: 1000
      read_ms: 3000
      total_ms: 15000
- name: refund-status
  protocol: grpc
  consumer: returns-portal
  provider: refund-service
  base_urls:
  - environment: production
    url: '127.0.0.1:9153'
  definition:
    proto: |-
      service RefundStatus {
        rpc GetStatus (StatusRequest) returns (StatusReply);
        rpc WatchStatus (StatusRequest) returns (stream StatusReply);
      }
      message StatusRequest { string id = 1; string tenant_id = 2; bool with_history = 3; }
      message StatusReply { string id = 1; string status = 2; google.protobuf.Timestamp created_at = 3; }
events:
- name: refund.COMPLETED
  type: com.example.refund.completed
  source: https://refunds.example/refunds
  published_by: refund-service
  consumed_by:
  - returns-portal
  - notification-service
  topic: refunds.completed
  example: '{"entityId": "F-77", "tenantId": "t-1", "actorId": "u-9", "amount": 49.90, "currency": "EUR", "previousState":
    null, "newState": "PAID"}'
- name: refund.FAILED
  type: com.example.refund.failed
  source: https://refunds.example/refunds
  published_by: refund-service
  consumed_by:
  - returns-portal
  topic: refunds.failed
  example: '{"entityId": "F-77", "tenantId": "t-1", "actorId": "u-9", "reason": "CARD_EXPIRED", "retryable": false, "previousState":
    null, "newState": "FAILED"}'
topics:
- name: refunds.completed
  broker: Kafka
  partitions: 12
  retention: P7D
  producer: refund-service
  consumer_groups:
  - returns-portal
  - notifications
  dead_letter: refunds.dlq
- name: refunds.failed
  broker: Kafka
  partitions: 3
  retention: P14D
  producer: refund-service
  consumer_groups:
  - returns-portal
  dead_letter: refunds.dlq
ordering:
- topic: refunds.completed
  guarantee: strict
  scope: Per tenantId
- topic: refunds.failed
  guarantee: none
deduplication:
  strategy: processed_events
  window: P14D
  notes: |-
    For each consumed event:
    1. Check processed_events table: SELECT 1 WHERE event_id = $1 AND consumer_group = $2
    2. If found: log "Duplicate event skipped" and ACK (do not reprocess)
    3. If not found: process event
    4. On success: INSERT INTO processed_events (event_id, consumer_group, processed_at)
    5. ACK message
consistency:
  model: eventual
  max_lag_seconds: 60
saga:
  orchestrator: Returns Portal
  steps:
  - name: Restock the item
    service: Warehouse
    compensation: Take the item out of stock
  - name: Create the refund
    service: Refund Service
    compensation: Cancel the refund
  - name: Close the return
    service: Returns Portal
testing:
  pact:
    broker_url: https://127.0.0.1:9154
  environments:
  - name: local
    purpose: Dev testing with mocked provider
    trigger: Manual
  - name: staging
    purpose: Full integration with staging provider
    trigger: Every PR merge
  - name: production
    purpose: Synthetic monitoring
    trigger: Every 5 minutes
  scenarios:
  - title: A full refund is requested
    kind: happy
    expected: '201, and refund.COMPLETED follows'
  - title: A partial refund is requested
    kind: happy
    expected: Only that amount is paid
  - title: Provider returns 500
    kind: error
    expected: circuit breaker opens after threshold
  - title: Provider times out
    kind: error
    expected: retry policy kicks in
  - title: Auth token expired
    kind: error
    expected: token refresh flow works
  - title: Rate limit exceeded
    kind: error
    expected: '429 handled, backoff applied'
  - title: Duplicate event consumed
    kind: error
    expected: idempotency key prevents double-processing
monitoring:
  metrics:
  - name: integration_refunds_requests_total
    type: counter
  - name: integration_refunds_error_rate
    type: gauge
    condition: above
    threshold: '5'
    unit: '%'
    lasting: PT5M
    severity: high
  - name: integration_refunds_latency_p99_ms
    type: histogram
    condition: above
    threshold: '2000'
    unit: ms
    lasting: PT5M
    severity: medium
  - name: integration_refunds_circuit_open
    type: gauge
    condition: equals
    threshold: '1'
    severity: critical
  - name: integration_refunds_dlq_depth
    type: gauge
    condition: above
    threshold: '0'
    severity: high
  - name: integration_refunds_consumer_lag
    type: gauge
    condition: above
    threshold: '1000'
    severity: high
  tracing:
    headers:
    - X-Request-ID
    - traceparent
    sampling:
    - environment: production
      percent: '10'
    - environment: staging
      percent: '100'
    tool: Jaeger
    dashboard_url: https://127.0.0.1:9155/d/refunds
  alert_routes:
  - condition: Circuit breaker open
    channel: pagerduty
    target: Aftersales
    escalation: On-call engineer
  - condition: Circuit breaker open
    channel: slack
    target: '#refund-alerts'
  - condition: DLQ depth above the threshold
    channel: slack
    target: '#refund-alerts'
    escalation: Investigate within 1 hour
  - condition: Error rate above the threshold
    channel: pagerduty
    target: Aftersales
    escalation: On-call engineer
