"""Amazon API Gateway: a CloudFormation template with an HTTP API for each contract."""

import json
from typing import Any

from registry.design.record.findings import Severity

from .base import Contract, Dialect
from .parts import take_token_bucket
from .shared_settings import Target, make_proxy_writer

LIBRARY = "API Gateway"
MIN_TIMEOUT_MS, MAX_TIMEOUT_MS = 50, 30_000


def _render(targets: list[Target]) -> str:
    resources = {}
    for contract, address in targets:
        # Logical IDs only have letters and digits. Names of contracts have no capitals, so these stay unique.
        name = contract.name.replace("-", "X").replace(".", "Y")
        api = {"ApiId": {"Ref": f"{name}Api"}}
        parts = {
            "Api": {"Name": contract.name, "ProtocolType": "HTTP"},
            "Integration": {
                **api,
                "IntegrationType": "HTTP_PROXY",
                "IntegrationMethod": "ANY",
                "IntegrationUri": f"{address.origin}{address.safe_path}/{{proxy}}",
                "PayloadFormatVersion": "1.0",
                "TimeoutInMillis": _pick_timeout(contract),
            },
            "Route": {
                **api,
                "RouteKey": "ANY /{proxy+}",
                "AuthorizationType": "AWS_IAM",
                "Target": {"Fn::Sub": f"integrations/${{{name}Integration}}"},
            },
            "Stage": {**api, "StageName": "$default", "AutoDeploy": True, **_build_throttling(contract)},
        }
        for kind, properties in parts.items():
            resources[name + kind] = {"Type": f"AWS::ApiGatewayV2::{kind}", "Properties": properties}
    return json.dumps({"AWSTemplateFormatVersion": "2010-09-09", "Resources": resources}, indent=2) + "\n"


def _pick_timeout(contract: Contract) -> int:
    if contract.take_retries():
        contract.lose_part("retry", "Doesn't retry. The timeout applies to the only attempt.")
    paths = [path for path in ("timeouts.total_ms", "retry.attempt_timeout_ms") if contract.take(path)]
    if not paths:
        contract.note_default("timeouts.total_ms", "Ends a call after 30 s.")
    shortest = min(paths, key=contract.peek, default="timeouts.total_ms")
    if shortest != "timeouts.total_ms":
        contract.lose("timeouts.total_ms", "The call ends with its only attempt.", Severity.HINT)
    return contract.get_within_limits(shortest, MIN_TIMEOUT_MS, MAX_TIMEOUT_MS, LIBRARY, unit=" ms") or MAX_TIMEOUT_MS


def _build_throttling(contract: Contract) -> dict[str, Any]:
    contract.lose_part("circuit_breaker", "Has no breaker.")
    bucket = take_token_bucket(contract, "A token bucket, applied as well as possible within the quota of the account.")
    if bucket is None:
        return {}
    per_minute, burst = bucket
    return {"DefaultRouteSettings": {"ThrottlingRateLimit": round(per_minute / 60, 4), "ThrottlingBurstLimit": burst}}


AWS_API_GATEWAY = Dialect(
    "aws-api-gateway",
    "Amazon API Gateway",
    ".json",
    "live",
    "aws cloudformation deploy, as a stack of its own. Callers sign their requests with IAM, so that the provider "
    "isn't open to everyone. API Gateway refuses bodies above 10 MB.",
    make_proxy_writer(LIBRARY, _render),
    is_tested=False,
    beside_others="Deploying deletes everything else in the stack. Give each file its own stack.",
)
