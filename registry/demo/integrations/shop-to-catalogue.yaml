slug: shop-to-catalogue
name: Shop to catalogue
author: ann
owner: ann
state: proposed
is_running: true
revisions:
  - note: >-
      One GraphQL schema replaces the three search endpoints. The shop asks for what a page shows, and no more.
    reach: in_review
    days_ago: 1.6
    signed: [author, consumer_lead, provider_lead]

document:
  overview:
    project: Faster shelves
    type: synchronous
    criticality: high
    purpose: >-
      Show customers what we sell in their region, with today's price, allergens and whether it is in stock, while they
      scroll.
    impact_if_down: >-
      The shop shows yesterday's shelves from its cache: prices may be wrong for up to 4 hours. After that, search is closed
      and only repeat orders can be placed (about 35 % of revenue).
  sla:
    rto: PT4H
    rpo: PT1H
    availability_percent: '99.9'
    latency_p99_ms: 400
    error_rate_percent: '1'
    support_hours: 06:00–24:00 every day
  parties:
    - role: consumer
      system: web-shop
      team: checkout
      contact: 'checkout@groenmarkt.example, #team-checkout'
    - role: provider
      system: catalogue-service
      team: catalogue
      contact: 'catalogue@groenmarkt.example, #team-catalogue'
  topology:
    consumer_service: WebShop
    provider_service: CatalogueService
    gateway: Edge gateway
    alert_system: PagerDuty
    provider_store: catalogue-search
  contracts:
    - name: catalogue-graphql
      protocol: graphql
      consumer: web-shop
      provider: catalogue-service
      idempotent: false
      expected_requests_per_minute: 3600
      authentication:
        type: bearer_jwt
        header: 'Authorization: Bearer <token of the shop>'
        rotation_period: P30D
        rotation_process: >-
          The shop's signing key changes monthly; the catalogue reads both public keys from the shop's key set for 24 hours.
      base_urls:
        - {environment: local, url: 'http://localhost:8091/graphql'}
        - {environment: staging, url: 'https://catalogue.staging.groenmarkt.example/graphql'}
        - {environment: production, url: 'https://catalogue.groenmarkt.example/graphql'}
      definition:
        graphql: |
          type Query {
            article(id: ID!, region: Region!): Article
            articles(query: ArticleQuery!, region: Region!, first: Int = 24, after: String): ArticleConnection!
          }

          enum Region {
            NL_WEST
            NL_EAST
            BE_NORTH
          }

          input ArticleQuery {
            text: String
            category: ID
            organicOnly: Boolean = false
          }

          type Article {
            id: ID!
            name: String!
            brand: String
            unitPriceCents: Int!
            pricePerKiloCents: Int
            available: Boolean!
            allergens: [String!]!
            pictures(width: Int!): [Picture!]!
          }

          type Picture {
            url: String!
            alternativeText: String!
          }

          type ArticleConnection {
            edges: [ArticleEdge!]!
            endCursor: String
            hasNextPage: Boolean!
          }

          type ArticleEdge {
            cursor: String!
            node: Article!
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
          notes: 'The article is not sold in this region: show alternatives.'
        - status: '409'
          code: CONFLICT
          action: skip_as_duplicate
          notes: Does not occur for queries; skip.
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
          base_delay_ms: 100
          multiplier: '2'
          max_delay_ms: 1000
          jitter: full
          attempt_timeout_ms: 800
        circuit_breaker:
          failure_percent: 50
          window_seconds: 20
          minimum_calls: 200
          open_seconds: 20
          half_open_calls: 5
          alert_after_seconds: 15
        rate_limit:
          requests_per_minute: 12000
          requests_per_minute_action: reject_with_retry_after
          burst_per_second: 400
          burst_action: reject_immediately
          daily_quota: 9000000
          daily_action: reject_and_contact_support
          shared_by_instances: false
          provider_requests_per_minute: 40000
        timeouts:
          connect_ms: 200
          read_ms: 700
          total_ms: 3000
        environments:
          - environment: staging
            circuit_breaker:
              minimum_calls: 50
            rate_limit:
              requests_per_minute: 6000
              burst_per_second: 200
              daily_quota: 2500000
              provider_requests_per_minute: 20000
  consistency:
    model: eventual
    max_lag_seconds: 300
    notes: >-
      Prices are read again when an article is put into the basket, and the basket's price is the one that counts.
  testing:
    pact:
      broker_url: https://pact.groenmarkt.example
      consumer: web-shop
      provider: catalogue-service
    environments:
      - name: local
        purpose: Development against a mocked catalogue-service
        trigger: Manual
      - name: staging
        purpose: Full integration with the staging catalogue-service
        trigger: Every merge to main
      - name: production
        purpose: Synthetic monitoring
        trigger: Every 5 minutes
    scenarios:
      - title: A customer searches for “oat milk”
        kind: happy
        expected: The first 24 articles of the region arrive with price and allergens within 400 ms.
        how_verified: Automated, in staging, on every merge
      - title: A category page is scrolled to its end
        kind: happy
        expected: Each page begins after the cursor of the one before; no article appears twice.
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
        expected: The shop signs a new token, tries once more, and the page is shown.
        how_verified: Automated, with a token of one second, on every merge
      - title: Rate limit exceeded
        kind: error
        expected: '429 is handled: the caller waits as long as Retry-After says and loses nothing.'
        how_verified: Load test in staging, every Monday
      - title: Duplicate event consumed
        kind: error
        expected: A query sent twice by a double tap is answered twice with the same data and changes nothing.
        how_verified: Automated, in staging, on every merge
  monitoring:
    metrics:
      - name: integration_shop_catalogue_requests_total
        type: counter
      - name: integration_shop_catalogue_error_rate
        type: gauge
        condition: above
        threshold: '3'
        unit: '%'
        lasting: PT5M
        severity: high
      - name: integration_shop_catalogue_latency_p99_ms
        type: histogram
        condition: above
        threshold: '600'
        unit: ms
        lasting: PT5M
        severity: medium
      - name: integration_shop_catalogue_circuit_open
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
        - {environment: production, percent: '2'}
      tool: Tempo
      dashboard_url: https://grafana.groenmarkt.example/d/shop-catalogue
    alert_routes:
      - condition: Circuit breaker open
        channel: pagerduty
        target: catalogue-on-call
        escalation: On-call engineer at once; the team's lead after 15 minutes
      - condition: Circuit breaker open
        channel: slack
        target: '#catalogue-alerts'
        escalation: Read by the team; nobody is woken
      - condition: Error rate > 3 %, or error budget
        channel: pagerduty
        target: catalogue-on-call
        escalation: On-call engineer
      - condition: Latency
        channel: slack
        target: '#catalogue-alerts'
        escalation: Investigate within 1 hour, in working hours
