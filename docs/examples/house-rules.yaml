rules:
  - id: production-uses-https
    each: contracts.base_urls
    when: {environment: production}
    require:
      url: {pattern: "^https://"}

  - id: few-retries
    message: More retries overload a provider that is already slow.
    each: contracts
    require:
      policy.retry.max_retries: {max: 3}

  - id: critical-has-runbook
    severity: warning
    when: {overview.criticality: critical}
    require:
      overview.links.kind: {includes: runbook}
      sla.rto: {present: true, max: PT1H}
