swagger: "2.0"
info: {title: Yard, version: "1", description: Words}
host: yard.example.com
basePath: /v1
schemes: [https, http]
produces: [application/xml]
securityDefinitions:
  key: {type: apiKey, in: header, name: X-Key}
paths:
  /slots:
    post:
      security: [{key: []}]
      consumes: [multipart/form-data]
      parameters:
        - {name: docks, in: query, type: array, collectionFormat: pipes, items: {type: integer, maximum: 9}}
        - {name: gates, in: formData, type: array, collectionFormat: multi, required: true, items: {type: string}}
      responses:
        "200":
          description: Words
          headers: {Retry-After: {type: integer}}
          schema: {$ref: "#/definitions/Slot"}
    put:
      parameters: [{name: slot, in: body, required: true, schema: {$ref: "#/definitions/Slot"}}]
      responses: {"204": {description: Words}}
definitions:
  Slot: {properties: {id: {type: string, x-nullable: true}}}
