name: graphql
title: GraphQL
summary: One system queries another's graph over HTTPS.
record:
  overview: {type: synchronous}
  parties: [{role: consumer}, {role: provider}]
  contracts:
    - name: '{slug}-graphql'
      protocol: graphql
      idempotent: true
      idempotency_header: Idempotency-Key
