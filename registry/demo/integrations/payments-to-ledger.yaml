slug: payments-to-ledger
name: Payments to ledger
author: ann
owner: ann
tags: [books]
state: active
revisions:
  - note: >-
      Documents the nightly settlement file, and adds a control total.
    reach: approved
    days_ago: 73
  - note: ''
    reach: draft
    days_ago: 2.9
    changes:
      overview.purpose: >-
        Book every captured and refunded amount into the general ledger once a day, and once more at noon on the last two
        days of a month, so that the books can be closed on the first working day.
      sla.rto: PT8H
      contracts[settlement-file].definition.schedule: daily at 02:30 Europe/Amsterdam; also 12:00 on the last two days of
        a month
      contracts[settlement-file].definition.file_pattern: settlement-{date}-{run}.csv
      contracts[settlement-file].policy.retry.max_retries: 5
      contracts[settlement-file].policy.retry.base_delay_ms: 30000
      contracts[settlement-file].policy.timeouts.total_ms: 10800000
      testing.scenarios[The noon file of the last day of a month]:
        title: The noon file of the last day of a month
        kind: happy
        expected: Both files of the day are booked; no line is booked twice; the control totals add up.
        how_verified: By hand, in staging, before the first month-end

document:
  overview:
    project: Clean books
    type: file_based
    criticality: medium
    purpose: >-
      Book every captured and refunded amount into the general ledger once a day, so that the books can be closed on the
      third working day.
    impact_if_down: Finance books a day later. Three days in a row delay the month's closing and the VAT return.
  sla:
    rto: P1D
    rpo: PT0S
    availability_percent: '99'
    error_rate_percent: '0.1'
    support_hours: Monday to Friday, 08:00–18:00
  parties:
    - role: consumer
      system: ledger
      team: finance
      contact: 'finance@groenmarkt.example, #finance-systems'
    - role: provider
      system: payment-service
      team: payments
      contact: 'payments@groenmarkt.example, #team-payments'
  topology:
    consumer_service: LedgerImport
    provider_service: PaymentService
    alert_system: E-mail to finance systems
    provider_store: payments-db
  contracts:
    - name: settlement-file
      protocol: file
      classification: confidential
      consumer: ledger
      provider: payment-service
      idempotent: true
      authentication:
        type: mtls
        header: SSH key of the ledger
        rotation_period: P365D
        rotation_process: >-
          Finance systems sends the new public key by ticket; platform adds it a week before the old one is removed.
      definition:
        file_pattern: settlement-{date}.csv
        file_format: csv
        file_encoding: UTF-8
        delimiter: semicolon
        location: sftp://files.groenmarkt.example/settlement/out
        written_by: provider
        schedule: daily at 02:30 Europe/Amsterdam
        deadline: 04:00 Europe/Amsterdam
        completeness: Renamed from *.partial; the last line has the control total
      errors:
        - status: NOT_FOUND
          code: FILE_MISSING
          action: retry_with_backoff
          notes: 'The file is late: look again until 06:00, then tell payments.'
        - status: DATA_LOSS
          code: CONTROL_TOTAL
          action: alert_and_stop
          notes: 'The control total differs: book nothing, tell payments.'
        - status: ALREADY_EXISTS
          code: BOOKED_ALREADY
          action: skip_as_duplicate
          notes: 'A file with this name was booked: log and skip.'
      policy:
        retry:
          max_retries: 4
          retry_on_network_errors: true
          strategy: exponential
          base_delay_ms: 60000
          multiplier: '4'
          max_delay_ms: 3600000
          jitter: full
          attempt_timeout_ms: 600000
        timeouts:
          connect_ms: 10000
          read_ms: 120000
          total_ms: 9000000
  deduplication:
    strategy: natural_key
    store: unique index on (file name, line number) in ledger-db
    window: P400D
    notes: >-
      A file delivered again books nothing; a corrected file has a new run number and carries reversal lines.
  consistency:
    model: eventual
    max_lag_seconds: 86400
    notes: The ledger is a day behind by design; the finance dashboard says as of which file.
  testing:
    environments:
      - name: local
        purpose: Development against a mocked payment-service
        trigger: Manual
      - name: staging
        purpose: Full integration with the staging payment-service
        trigger: Every merge to main
      - name: production
        purpose: Synthetic monitoring
        trigger: Every 5 minutes
    scenarios:
      - title: A day with captures and refunds
        kind: happy
        expected: Every line is booked on the right account and the sum equals the control total.
        how_verified: Automated, in staging, every night
      - title: A day without a single refund
        kind: happy
        expected: The file has its header and control total and is booked.
        how_verified: Automated, in staging, every night
      - title: Provider returns 500
        kind: error
        expected: >-
          The SFTP server refuses the session: the import tries again with growing waits and tells finance systems by mail
          at 06:00.
        how_verified: Fault proxy in staging, every night
      - title: Provider times out
        kind: error
        expected: A transfer that stalls for two minutes is given up and begun again; half a file is never booked.
        how_verified: Fault proxy in staging, every night
      - title: Auth token expired
        kind: error
        expected: With the old key removed the import uses the new one, announced a week before.
        how_verified: Automated, with a token of one second, on every merge
      - title: Rate limit exceeded
        kind: error
        expected: 'The server allows two sessions: a third import waits for a free slot.'
        how_verified: Load test in staging, every Monday
      - title: Duplicate event consumed
        kind: error
        expected: The same file twice books every line once.
        how_verified: Automated, in staging, on every merge
  monitoring:
    metrics:
      - name: integration_payments_ledger_requests_total
        type: counter
      - name: integration_payments_ledger_error_rate
        type: gauge
        condition: above
        threshold: '0.1'
        unit: '%'
        lasting: PT5M
        severity: high
      - name: integration_payments_ledger_file_age_hours
        type: gauge
        condition: above
        threshold: '28'
        unit: h
        lasting: PT30M
        severity: high
      - name: integration_payments_ledger_unbooked_lines
        type: gauge
        condition: above
        threshold: '0'
        unit: lines
        lasting: PT4H
        severity: medium
    tracing:
      headers: [X-Request-ID, traceparent]
      sampling:
        - {environment: local, percent: '100'}
        - {environment: staging, percent: '100'}
        - {environment: production, percent: '100'}
      tool: Tempo
      dashboard_url: https://grafana.groenmarkt.example/d/payments-ledger
    alert_routes:
      - condition: File older than 28 hours
        channel: email
        target: finance-systems@groenmarkt.example
        escalation: Finance systems by 09:00; payments on-call if the file was never written
        alerts: [integration_payments_ledger_file_age_hours]
      - condition: Any alert
        channel: slack
        target: '#finance-systems'
        escalation: Nobody books until both teams agree on the cause
