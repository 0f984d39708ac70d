openapi: 3.1.0
info: {title: Yard, version: "1", description: Words}
servers:
  - url: https://{region}.example.com/v1
    variables: {region: {default: eu}}
security: [{token: [slots]}]
paths:
  /slots/{id}:
    parameters: [{name: id, in: path, schema: {type: integer, minimum: 1}}]
    query: {responses: {"200": {description: Words}}}
    put:
      operationId: putSlot
      x-quota: 5
      x-codeSamples: [{source: Words}]
      parameters:
        - {name: docks, in: query, required: true, explode: false, schema: {type: array, items: {enum: [a, b]}}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/Slot"}, example: {kind: Words}}}
      responses:
        "200":
          description: Words
          headers: {Retry-After: {required: true, schema: {type: integer}}}
          links: {same: {operationId: putSlot, parameters: {id: $request.path.id}}}
          content: {text/plain: {schema: {type: string, maxLength: 9}}}
      callbacks:
        done:
          "{$request.query.to}/done": {post: {responses: {"204": {description: Words}}}}
components:
  securitySchemes:
    token: {type: oauth2, flows: {clientCredentials: {tokenUrl: /token, scopes: {slots: Words}}}}
  schemas:
    Slot:
      required: [kind]
      properties: {kind: {type: string, pattern: "^[A-Z]", xml: {attribute: true}}}
      discriminator: {propertyName: kind}
    Cold:
      allOf: [{$ref: "#/components/schemas/Slot"}, {properties: {degrees: {type: number, default: 4}}}]
