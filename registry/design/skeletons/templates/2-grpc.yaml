name: grpc
title: gRPC calls
summary: One service calls another by a .proto definition, unary or streaming.
record:
  overview: {type: synchronous}
  parties: [{role: consumer}, {role: provider}]
  contracts:
    - name: '{slug}-grpc'
      protocol: grpc
      idempotent: true
