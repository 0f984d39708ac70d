# What "Insert the usual values…" offers, by the pattern of its block. In a table, each entry is a row. Otherwise the entries are merged.
# An entry is offered if the record has all features of `needs`, and none of `unless`: see usual.py. {name} stands for the integration's name in metrics.
# Only the author knows the tools, the channels and the provider's limits, so none is named here.

contracts.*.errors:
  - {needs: [http], status: '400', code: VALIDATION_ERROR, action: fix_request}
  - {needs: [http, tokens], status: '401', code: UNAUTHORIZED, action: refresh_credentials_and_retry_once}
  - {needs: [http, credentials], unless: [tokens], status: '401', code: UNAUTHORIZED, action: alert_and_stop}
  - {needs: [http], status: '403', code: FORBIDDEN, action: alert_and_stop}
  - {needs: [http], status: '404', code: NOT_FOUND, action: check_resource}
  - {needs: [http], status: '409', code: CONFLICT, action: skip_as_duplicate}
  - {needs: [http], status: '422', code: BUSINESS_RULE, action: escalate}
  - {needs: [http, retries, retries_429], status: '429', code: RATE_LIMITED, action: back_off_retry_after}
  - {needs: [http, retries, retries_500], status: '500', code: INTERNAL_ERROR, action: retry_with_backoff}
  - {needs: [http, breaker], status: 502/503, code: UNAVAILABLE, action: fail_fast}
  - {needs: [http, retries_502, retries_503], unless: [breaker], status: 502/503, code: UNAVAILABLE, action: retry_with_backoff}
  - {needs: [grpc], status: INVALID_ARGUMENT, action: fix_request}
  - {needs: [grpc, credentials], status: UNAUTHENTICATED, action: alert_and_stop}
  - {needs: [grpc], status: PERMISSION_DENIED, action: alert_and_stop}
  - {needs: [grpc], status: NOT_FOUND, action: check_resource}
  - {needs: [grpc], status: ALREADY_EXISTS, action: skip_as_duplicate}
  - {needs: [grpc], status: FAILED_PRECONDITION, action: escalate}
  - {needs: [grpc, retries], status: RESOURCE_EXHAUSTED, action: back_off_retry_after}
  - {needs: [grpc, retries], status: UNAVAILABLE, action: retry_with_backoff}
  - {needs: [grpc, breaker], unless: [retries], status: UNAVAILABLE, action: fail_fast}

contracts.*.policy.retry:
  - {needs: [calls], max_retries: 3, retry_on_network_errors: true, jitter: full}
  - {needs: [http], retry_on_statuses: [429, 500, 502, 503]}
  - {needs: [calls], unless: [listed_delays], strategy: exponential, base_delay_ms: 200}
contracts.*.policy.timeouts:
  - {needs: [calls], unless: [attempt_timeout], connect_ms: 500, read_ms: 2000, total_ms: 10000}
contracts.*.policy.circuit_breaker:
  - {needs: [calls], failure_percent: 50, window_seconds: 60, minimum_calls: 10, open_seconds: 60, half_open_calls: 1, alert_after_seconds: 30}
contracts.*.policy.rate_limit:
  - {needs: [requests_per_minute], requests_per_minute_action: reject_with_retry_after}
  - {needs: [burst_per_second], burst_action: reject_immediately}
  - {needs: [daily_quota], daily_action: reject_and_contact_support}

deduplication:
  - needs: [events]
    strategy: processed_events
    store: processed_events
    notes: |-
      For each consumed event:
      1. Check processed_events table: SELECT 1 WHERE event_id = $1 AND consumer_group = $2
      2. If found: log "Duplicate event skipped" and ACK (do not reprocess)
      3. If not found: process event
      4. On success: INSERT INTO processed_events (event_id, consumer_group, processed_at)
      5. ACK message

testing.environments:
  - {name: local, purpose: Dev testing with mocked provider, trigger: Manual}
  - {name: staging, purpose: Full integration with staging provider, trigger: Every PR merge}
  - {unless: [file_based], name: production, purpose: Synthetic monitoring, trigger: Every 5 minutes}
testing.scenarios:
  - {needs: [http, breaker], title: Provider returns 500, kind: error, expected: Circuit breaker opens after threshold}
  - {needs: [grpc, breaker], title: Provider is down, kind: error, expected: Circuit breaker opens after threshold}
  - {needs: [calls, retries], title: Provider times out, kind: error, expected: Retry policy kicks in}
  - {needs: [calls, tokens], title: Auth token expired, kind: error, expected: Token refresh flow works}
  - {needs: [http, retries, retries_429], title: Rate limit exceeded, kind: error, expected: '429 handled, backoff applied'}
  - {needs: [events], title: Duplicate event consumed, kind: error, expected: Idempotency key prevents double-processing}

monitoring.metrics:
  - {unless: [file_based], name: 'integration_{name}_requests_total', type: counter}
  - {unless: [file_based], name: 'integration_{name}_error_rate', type: gauge, condition: above, unit: '%', lasting: PT5M, severity: high}
  - {needs: [calls], name: 'integration_{name}_latency_p99_ms', type: histogram, condition: above, unit: ms, lasting: PT5M, severity: medium}
  - {needs: [calls, breaker], name: 'integration_{name}_circuit_open', type: gauge, condition: equals, threshold: '1', severity: critical}
  - {needs: [topics, dead_letters], name: 'integration_{name}_dlq_depth', type: gauge, condition: above, threshold: '0', severity: high}
  - {needs: [topics], name: 'integration_{name}_consumer_lag', type: gauge, condition: above, severity: high}
monitoring.tracing:
  - {unless: [file_based], headers: [X-Request-ID, traceparent], sampling: [{environment: production}, {environment: staging, percent: '100'}]}
monitoring.alert_routes:
  - {needs: [calls, breaker], condition: Circuit breaker open, escalation: On-call engineer}
  - {needs: [topics, dead_letters], condition: DLQ depth > 0, escalation: Investigate within 1h}
  - {unless: [file_based], condition: Error rate above the threshold, escalation: On-call engineer}
