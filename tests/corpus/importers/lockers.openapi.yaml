openapi: 3.1.0
info: {title: Lockers}
servers: [{url: "https://lockers.example.com", description: Production}]
security: [{key: []}]
paths:
  /lockers:
    get:
      responses:
        "200":
          description: The lockers
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Widget"}
        "401": {description: The key is unknown}
        "429":
          description: Too many calls
          headers: {Retry-After: {schema: {type: integer}}}
components:
  securitySchemes:
    key: {type: apiKey, in: header, name: X-Key}
