asyncapi: 2.6.0
id: urn:example:yard
info: {title: Yard, version: "1", description: Words}
defaultContentType: application/json
servers:
  main: {url: kafka.example.com, protocol: kafka, protocolVersion: "3.5", security: [{user: []}]}
channels:
  slots.{dock}:
    parameters: {dock: {location: $message.payload#/dock, schema: {enum: [a, b]}}}
    bindings: {kafka: {partitions: 3}}
    subscribe:
      summary: Words
      bindings: {kafka: {groupId: {const: yard}}}
      message:
        name: SlotBooked
        correlationId: {location: $message.header#/trace}
        traits: [{headers: {properties: {trace: {type: string}}}}]
        payload: {required: [dock], properties: {dock: {type: string, maxLength: 9}}}
components:
  securitySchemes:
    user: {type: scramSha256}
