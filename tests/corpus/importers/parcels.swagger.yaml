swagger: "2.0"
info: {title: Parcels, version: "1"}
host: parcels.example.com
basePath: /v1
schemes: [http, https]
securityDefinitions:
  machine: {type: oauth2, flow: application, tokenUrl: "https://auth.example.com/token", scopes: {send: Send parcels}}
parameters:
  Parcel: {name: parcel, in: body, schema: {$ref: "#/definitions/Parcel"}}
responses:
  Parcel:
    description: The parcel
    schema: {$ref: "#/definitions/Parcel"}
    examples: {application/json: {note: null}}
paths:
  /parcels:
    parameters: [{name: X-Depot, in: header, type: string, required: true}]
    post:
      parameters: [{$ref: "#/parameters/Parcel"}]
      responses:
        201: {$ref: "#/responses/Parcel"}
        429: {description: Too many}
  /labels:
    put:
      consumes: [multipart/form-data]
      parameters: [{name: scan, in: formData, type: file, required: true}]
      responses: {204: {description: Stored}}
definitions:
  Parcel: {type: object, properties: {note: {type: string, x-nullable: true}}}
