# Default settings for values that a record does not state. Authors can change them in the record.
# A template gets only the errors and policies of contracts. An import lists what it adds, and can add all.
# What only the other party can know has no default, such as its limits and how it rotates keys.
# {name} stands for the integration's name in metrics.

contracts:  # by protocol
  rest: &http
    errors:
      - {status: '400', code: VALIDATION_ERROR, action: fix_request}
      - {status: '401', code: UNAUTHORIZED, action: refresh_credentials_and_retry_once}
      - {status: '403', code: FORBIDDEN, action: alert_and_stop}
      - {status: '404', code: NOT_FOUND, action: check_resource}
      - {status: '409', code: CONFLICT, action: skip_as_duplicate}
      - {status: '422', code: BUSINESS_RULE, action: escalate}
      - {status: '429', code: RATE_LIMITED, action: back_off_retry_after}
      - {status: '500', code: INTERNAL_ERROR, action: retry_with_backoff}
      - {status: 502/503, code: UNAVAILABLE, action: fail_fast, notes: Retried while the breaker is closed; fails at once while it is open.}
    policy: &calls
      retry:
        max_retries: 3
        retry_on_statuses: [429, 500, 502, 503]
        retry_on_network_errors: true
        strategy: exponential
        base_delay_ms: 200
        multiplier: '2'
        max_delay_ms: 2000
        jitter: full
        attempt_timeout_ms: 2000
      circuit_breaker: &breaker
        failure_percent: 50
        window_seconds: 60
        minimum_calls: 10
        open_seconds: 60
        half_open_calls: 1
        alert_after_seconds: 30
      rate_limit: &limits
        requests_per_minute_action: reject_with_retry_after
        burst_action: reject_immediately
        daily_action: reject_and_contact_support
      timeouts: &timeouts
        connect_ms: 500
        read_ms: 2000
        total_ms: 10000
  graphql: *http
  grpc:
    errors:
      - {status: INVALID_ARGUMENT, action: fix_request}
      - {status: UNAUTHENTICATED, action: refresh_credentials_and_retry_once}
      - {status: PERMISSION_DENIED, action: alert_and_stop}
      - {status: NOT_FOUND, action: check_resource}
      - {status: ALREADY_EXISTS, action: skip_as_duplicate}
      - {status: FAILED_PRECONDITION, action: escalate}
      - {status: RESOURCE_EXHAUSTED, action: back_off_retry_after}
      - {status: INTERNAL, action: retry_with_backoff}
      - {status: UNAVAILABLE, action: fail_fast, notes: Retried while the breaker is closed; fails at once while it is open.}
    policy:
      retry:
        max_retries: 3
        retry_on_network_errors: true
        strategy: exponential
        base_delay_ms: 100
        multiplier: '2'
        max_delay_ms: 1000
        jitter: full
        attempt_timeout_ms: 1000
      circuit_breaker: *breaker
      rate_limit: *limits
      timeouts: {connect_ms: 500, read_ms: 1000, total_ms: 5000}
  websocket:
    policy:
      retry:
        max_retries: 5
        retry_on_network_errors: true
        strategy: exponential
        base_delay_ms: 500
        multiplier: '2'
        max_delay_ms: 30000
        jitter: full
        attempt_timeout_ms: 5000
      timeouts: {connect_ms: 5000}
  amqp:
    policy:
      retry:
        max_retries: 5
        retry_on_network_errors: true
        strategy: exponential
        base_delay_ms: 1000
        multiplier: '2'
        max_delay_ms: 60000
        jitter: full
        attempt_timeout_ms: 30000
  file:
    policy:
      retry:
        max_retries: 3
        retry_on_network_errors: true
        strategy: fixed
        base_delay_ms: 300000
        jitter: equal
        attempt_timeout_ms: 600000

records:  # by type
  synchronous:
    testing:
      environments: &environments
        - {name: local, purpose: Development against a mocked other side, trigger: Manual}
        - {name: staging, purpose: Full integration with the other side's staging, trigger: Every merge to main}
        - {name: production, purpose: Synthetic monitoring, trigger: Every 5 minutes}
      scenarios:
        - &answered {title: An ordinary call, kind: happy, expected: The answer arrives within the promised latency and is as the contract says.}
        - &fails {title: Provider returns 500, kind: error, expected: The circuit breaker opens after its threshold and the alert is raised.}
        - &late {title: Provider times out, kind: error, expected: The retry policy kicks in; the call ends within its total timeout.}
        - &expired {title: Auth token expired, kind: error, expected: The token is refreshed and the call goes through once.}
        - &limited {title: Rate limit exceeded, kind: error, expected: The answer 429 is handled; the caller waits as Retry-After says.}
    monitoring:
      metrics:
        - &requests {name: 'integration_{name}_requests_total', type: counter}
        - &errors {name: 'integration_{name}_error_rate', type: gauge, condition: above, threshold: '5', unit: '%', lasting: PT5M, severity: high}
        - &latency {name: 'integration_{name}_latency_p99_ms', type: histogram, condition: above, threshold: '1500', unit: ms, lasting: PT5M, severity: medium}
        - &circuit {name: 'integration_{name}_circuit_open', type: gauge, condition: equals, threshold: '1', lasting: PT1M, severity: critical}
      tracing: &tracing
        headers: [X-Request-ID, traceparent]
        sampling:
          - {environment: staging, percent: '100'}
          - {environment: production, percent: '10'}
  asynchronous:
    deduplication: &deduplication
      strategy: processed_events
      store: processed_events in the consumer's database
      window: P30D
      notes: The event id is inserted first, under a unique key, in the same transaction as the effect; a duplicate fails the insert and is acknowledged.
    consistency: &consistency
      model: eventual
      max_lag_seconds: 600
    testing:
      environments: *environments
      scenarios:
        - &handled {title: An ordinary event, kind: happy, expected: Its reader has handled it once and within the acceptable lag.}
        - &twice {title: Duplicate event consumed, kind: error, expected: The second delivery has no effect and is logged.}
        - &poison {title: An event cannot be processed, kind: error, expected: It becomes a dead letter after the last retry and the others go on.}
    monitoring:
      metrics:
        - *requests
        - *errors
        - &dead {name: 'integration_{name}_dlq_depth', type: gauge, condition: above, threshold: '10', unit: messages, lasting: PT15M, severity: high}
        - &lag {name: 'integration_{name}_consumer_lag', type: gauge, condition: above, threshold: '1000', unit: messages, lasting: PT5M, severity: high}
      tracing: *tracing
  bidirectional:
    deduplication: *deduplication
    consistency: *consistency
    testing:
      environments: *environments
      scenarios: [*answered, *handled, *fails, *late, *expired, *limited, *twice, *poison]
    monitoring:
      metrics: [*requests, *errors, *latency, *circuit, *dead, *lag]
      tracing: *tracing
  file_based:
    testing:
      environments: *environments
      scenarios:
        - {title: The file comes on time, kind: happy, expected: Every line of it is taken over once.}
        - {title: The file does not come, kind: error, expected: An alert is raised an hour after it was due.}
        - {title: The same file comes twice, kind: error, expected: The second one has no effect and is logged as a duplicate.}
        - {title: A line cannot be read, kind: error, expected: The whole file is refused and its sender is told which line.}
    monitoring:
      metrics:
        - {name: 'integration_{name}_files_total', type: counter}
        - *errors
      tracing: {headers: [X-Request-ID, traceparent]}
