name: rest
title: REST calls
summary: One system calls another over HTTPS and waits for the answer.
record:
  overview: {type: synchronous}
  parties: [{role: consumer}, {role: provider}]
  contracts:
    - name: '{slug}-api'
      protocol: rest
      idempotent: true
      idempotency_header: Idempotency-Key
