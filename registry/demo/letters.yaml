# Dead letters of “Orders to loyalty”, which its consumer wrote to a Redis stream over the last three days.
broker: streams-main
topic: orders.delivered
place: orders.delivered.dead
type: example.groenmarkt.orders.order.delivered.v1
source: https://orders.groenmarkt.example/orders
group: loyalty-service.points
masked: [data.customerEmail]
searchable: [data.entityId, data.tenantId, data.customerId]

tenants:
  netherlands: 538453d7-5381-421b-827d-000ce812fddb
  belgium: b2e1a7c4-9d3f-4c1e-8f60-5a7c3be21d90

# The causes. `{order}`, `{tenant}`, `{total}` and `{n}` are placeholders. `hours_ago` is the first and the last hour.
causes:
  - error: UnknownTenantException
    raised_in: book_points
    message: "Tenant {tenant} has no points table"
    tenant: belgium
    letters: 46
    hours_ago: [30, 0.2]
  - error: psycopg.OperationalError
    raised_in: look_up_customer
    message: "Connection to loyalty-db-2:5432 refused after {n} ms"
    tenant: netherlands
    letters: 38
    hours_ago: [51, 50.4]
  - error: ValueError
    raised_in: book_points
    message: "Cannot read totalCents from \"{total}\": not a whole number (order {order})"
    tenant: netherlands
    letters: 17
    hours_ago: [70, 9]
    total: "{euros},{cents:02d}"
  - error: BookedAlreadyException
    raised_in: notify_customer
    message: "409 CONFLICT: points of order {order} were booked already"
    tenant: netherlands
    letters: 6
    hours_ago: [44, 3]
  - error: UnicodeDecodeError
    raised_in: read_event
    message: "Invalid UTF-8 start byte 0x{n:02x} at line 1"
    tenant: netherlands
    letters: 2
    hours_ago: [20, 18]
    body: latin-1
  - error: NoteTooLongException
    raised_in: store_note
    message: "422 BUSINESS_RULE: the note of order {order} has 612 characters"
    tenant: netherlands
    letters: 1
    hours_ago: [6, 5]
    note: "Leave it at no. 12 <script>alert(1)</script> \u202egnp.exe\u202c \u0007 =HYPERLINK(\"https://evil.example\")"
