# The requests that the documentation shows, by operation ID. tests/api/guide/test_examples.py sends them in this order,
# and compares the answers with answers.json. With RECORD_ANSWERS=1 it writes that file.

read_settings: {as: service, path: {slug: orders-to-payments}}
read_all_settings: {as: service}
list_keys: {as: anyone}
report_instance:
  as: service
  body:
    instance: order-service-1
    sdk: my-client 1.0
    started_at: "2026-03-03T09:00:00Z"
    integrations:
      orders-to-payments: {release: 1, counters: {payments-api: {calls: 120, failures: 1}}}
list_integrations: {as: architect, query: {team: payments}}
get_integration: {as: architect, path: {slug: orders-to-payments}}
get_document: {as: architect, path: {slug: orders-to-payments, version: in-force}}
start_draft: {as: architect, path: {slug: orders-to-payments}}
change_document:
  as: architect
  path: {slug: orders-to-payments, version: draft}
  body:
    values: {"contracts[payments-api].policy.timeouts.connect_ms": 450}
compare_versions: {as: architect, path: {slug: orders-to-payments}}
submit_revision:
  as: architect
  path: {slug: orders-to-payments, version: draft}
  body: {change_note: Shorter connect timeout}
read_me: {as: team lead}
begin_override:
  as: person on call
  path: {slug: orders-to-payments}
  body:
    environment: production
    reason: The provider is overloaded
    minutes: 30
    patch: {contracts: {payments-api: {retry: {max_retries: 0}}}}
list_served_settings: {as: architect, query: {team: payments, environment: production}}
end_override: {as: person on call, path: {slug: orders-to-payments, key: 1}}
list_releases: {as: architect, path: {slug: orders-to-payments}, query: {environment: staging}}
promote_release:
  as: approver
  path: {slug: orders-to-payments}
  body: {environment: production, revision: "1.1"}
roll_back:
  as: approver
  path: {slug: orders-to-payments}
  body: {environment: production, to: 1, reason: Too many connections time out}
create_integration:
  as: architect
  body: {name: Orders to stock, slug: orders-to-stock}
save_document:
  as: architect
  path: {slug: orders-to-stock, version: draft}
  body:
    overview: {type: synchronous, purpose: Reserve the articles of an order.}
create_service_token:
  as: administrator
  body: {name: Kubernetes, system: order-service, environment: production}
list_audit_events: {as: auditor, query: {since: "2026-03-03", size: "1"}}
