slug: supplier-price-files
name: Supplier price files
author: ben
owner: ben
tags: [legacy]
state: deprecated
reason: Suppliers move to the price portal next year. No new supplier is connected this way.
revisions:
  - note: Documents the existing file transfer before the move to the price portal.
    reach: approved
    days_ago: 84.2

document:
  overview:
    project: Supplier portal
    type: file_based
    criticality: low
    purpose: Take over purchase prices and pack sizes from the 140 suppliers who still send EDI price lists.
    impact_if_down: >-
      New purchase prices apply a day or two later. Margins are calculated with the old ones; no customer notices.
  sla:
    rto: P3D
    rpo: P1D
    availability_percent: '98'
    error_rate_percent: '2'
    support_hours: Monday to Friday, 09:00–17:00
  parties:
    - role: consumer
      system: price-engine
      team: catalogue
      contact: 'catalogue@groenmarkt.example, #team-catalogue'
    - role: provider
      system: supplier-hub
      team: finance
      contact: 'finance@groenmarkt.example, #finance-systems'
  topology:
    consumer_service: PriceImport
    provider_service: SupplierHub
    alert_system: E-mail to catalogue
  contracts:
    - name: price-list-edi
      protocol: file
      consumer: price-engine
      provider: supplier-hub
      idempotent: true
      authentication:
        type: basic
        header: FTPS account per supplier
        rotation_period: P365D
        rotation_process: Every January; supplier-hub sends the new password by post.
      definition:
        file_pattern: PRICAT_{supplier}_{date}.edi
        written_by: provider
        file_format: edi
        file_encoding: ISO-8859-1
        location: ftps://edi.groenmarkt.example/pricat
        schedule: Mondays and Thursdays at 04:00 Europe/Amsterdam
        deadline: 06:00 Europe/Amsterdam
      errors:
        - status: INVALID_ARGUMENT
          code: BAD_SEGMENT
          action: escalate
          notes: The supplier is told which segment; its old prices stay.
        - status: ALREADY_EXISTS
          code: READ_ALREADY
          action: skip_as_duplicate
          notes: 'A list with this number was read: log and skip.'
      policy:
        retry:
          max_retries: 3
          retry_on_network_errors: true
          strategy: exponential
          base_delay_ms: 300000
          multiplier: '3'
          max_delay_ms: 3600000
          jitter: full
          attempt_timeout_ms: 900000
        timeouts:
          connect_ms: 30000
          read_ms: 300000
          total_ms: 10800000
  deduplication:
    strategy: natural_key
    store: unique index on (supplier, list number) in prices-db
    window: P400D
    notes: A list read twice changes nothing.
  consistency:
    model: eventual
    max_lag_seconds: 345600
    notes: Between Thursday's and Monday's run a price may be four days old.
  testing:
    environments:
      - name: local
        purpose: Development against a mocked supplier-hub
        trigger: Manual
      - name: staging
        purpose: Full integration with the staging supplier-hub
        trigger: Every merge to main
      - name: production
        purpose: Synthetic monitoring
        trigger: Every 5 minutes
    scenarios:
      - title: A list with 3,000 articles
        kind: happy
        expected: All prices are valid from the date in the list.
        how_verified: By hand, in staging, after each change of the parser
      - title: A list with one unknown article
        kind: happy
        expected: The article is set aside and reported; the others are taken over.
        how_verified: Automated, in staging, on every merge
      - title: Provider returns 500
        kind: error
        expected: 'The FTPS server refuses: the import tries three times, then mails the catalogue team.'
        how_verified: Fault proxy in staging, every night
      - title: Provider times out
        kind: error
        expected: A transfer that stalls for five minutes is begun again.
        how_verified: Fault proxy in staging, every night
      - title: Auth token expired
        kind: error
        expected: A rejected password stops the supplier's import and mails supplier-hub.
        how_verified: Automated, with a token of one second, on every merge
      - title: Rate limit exceeded
        kind: error
        expected: 'More than four sessions are refused: suppliers are read one after the other.'
        how_verified: Load test in staging, every Monday
      - title: Duplicate event consumed
        kind: error
        expected: The same list number twice is logged and skipped.
        how_verified: Automated, in staging, on every merge
  monitoring:
    metrics:
      - name: integration_supplier_prices_requests_total
        type: counter
      - name: integration_supplier_prices_error_rate
        type: gauge
        condition: above
        threshold: '5'
        unit: '%'
        lasting: PT1H
        severity: low
      - name: integration_supplier_prices_list_age_days
        type: gauge
        condition: above
        threshold: '8'
        unit: d
        lasting: PT6H
        severity: low
    tracing:
      headers: [X-Request-ID, traceparent]
      sampling:
        - {environment: local, percent: '100'}
        - {environment: staging, percent: '100'}
        - {environment: production, percent: '100'}
      tool: Tempo
      dashboard_url: https://grafana.groenmarkt.example/d/supplier-prices
    alert_routes:
      - condition: No list for 8 days
        channel: email
        target: catalogue@groenmarkt.example
        escalation: Next working day
        alerts: [integration_supplier_prices_list_age_days]
      - condition: Error rate > 5 %, or error budget
        channel: email
        target: catalogue@groenmarkt.example
        escalation: Next working day
