"""Small API descriptions and sheets for the tests of several layers."""

import json

from registry.importers.reading import archives

PAYMENTS = {
    "api/openapi.yaml": """\
openapi: 3.1.0
info: {title: Payments, description: "Takes **money** <script>alert(1)</script>"}
paths:
  /payments: {$ref: paths/payments.yaml}
""",
    "api/paths/payments.yaml": """\
post:
  summary: Reserve an amount\r
  parameters: [{name: dryRun, in: query, required: false, schema: {type: boolean}}]
  responses:
    201:
      description: Reserved
      content: {application/json: {schema: {$ref: '../schemas.yaml#/Payment'}}}
""",
    "api/schemas.yaml": """\
\ufeffPayment:
  type: object
  required: [amount]
  properties: {amount: {$ref: '#/Cents'}, refundOf: {$ref: '#/Payment'}}
Cents: {type: integer, description: Größe in cents}
""",
}
ORDER = json.dumps(
    {"type": "record", "name": "Order", "namespace": "com.shop", "fields": [{"name": "to", "type": "Address"}]}
)
ADDRESS = json.dumps({"type": "record", "name": "com.shop.Address", "fields": [{"name": "zip", "type": "string"}]})
SHEET = """\
Consumer,Provider,Protocol,Criticality,Provider team,Purpose
Web Shop,Payment Service,REST,High,Payments,"Pay, once"
Büro Köln,Ledger,SFTP,Low,Finance,Monthly report
"""
CATALOG = """\
apiVersion: backstage.io/v1alpha1
kind: Group
metadata: {name: web}
spec: {profile: {displayName: Web team, email: web@example.com}}
---
apiVersion: backstage.io/v1alpha1
kind: Component
metadata: {name: shop}
spec: {owner: 'group:default/Web', system: retail, consumesApis: [pay, gone], dependsOn: ['resource:shop']}
---
apiVersion: backstage.io/v1alpha1
kind: Resource
metadata: {name: shop}
---
apiVersion: backstage.io/v1alpha1
kind: Component
metadata: {name: till, namespace: bank}
spec: {providesApis: ['api:default/pay']}
---
apiVersion: backstage.io/v1alpha1
kind: API
metadata: {name: pay}
spec: {type: openapi, definition: {$text: ./api/openapi.yaml}}
"""


def edit_payments(old: str, new: str) -> dict[str, str]:
    assert any(old in text for text in PAYMENTS.values())
    return {path: text.replace(old, new) for path, text in PAYMENTS.items()}


def build_zip(files: dict[str, str]) -> bytes:
    return archives.pack((path, text.encode()) for path, text in files.items())
