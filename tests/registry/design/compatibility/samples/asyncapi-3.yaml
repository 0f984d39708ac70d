asyncapi: 3.0.0
info: {title: Yard, version: "1", description: Words}
servers:
  main: {host: mq.example.com, pathname: /yard, protocol: amqp, bindings: {amqp: {heartbeat: 5}}}
channels:
  ask:
    address: slots.{dock}
    parameters: {dock: {enum: [a, b], default: a}}
    bindings: {amqp: {exchange: {name: yard, durable: true}}}
    messages:
      Ask:
        contentType: application/json
        headers: {properties: {to: {type: string}}}
        payload: {properties: {count: {type: integer, maximum: 9}}}
  answer:
    address: answers
    messages:
      Answer:
        payload:
          schemaFormat: application/vnd.apache.avro
          schema: {type: record, name: Answer, doc: Words, fields: [{name: count, type: int, default: 1}]}
operations:
  ask:
    action: receive
    channel: {$ref: "#/channels/ask"}
    bindings: {amqp: {priority: 3}}
    reply:
      address: {location: $message.header#/to}
      channel: {$ref: "#/channels/answer"}
