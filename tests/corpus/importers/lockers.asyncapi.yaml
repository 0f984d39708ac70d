asyncapi: 2.6.0
info: {title: Locker events, version: "1", description: Tells the planners what happens to parcel lockers., contact: {email: lockers@example.com}}
servers:
  production: {url: "kafka.example.com:9092", protocol: kafka}
channels:
  lockers.opened:
    subscribe:
      message: {name: locker-opened, payload: {$ref: "#/components/schemas/Locker"}}
  lockers.closed:
    subscribe:
      message: {name: locker-closed, payload: {$ref: "#/components/schemas/Locker"}}
  lockers.filled:
    subscribe:
      message: {name: locker-filled, payload: {$ref: "#/components/schemas/Locker"}}
  lockers.emptied:
    subscribe:
      message: {name: locker-emptied, payload: {$ref: "#/components/schemas/Locker"}}
components:
  schemas:
    Locker: {type: object, required: [id], properties: {id: {type: string}}}
