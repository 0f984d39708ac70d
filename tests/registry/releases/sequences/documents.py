"""Translates between the model's designs and the registry's documents."""

from datetime import datetime

from tests import sample_data


def build_document(design, version):
    document = sample_data.build_document(monitoring={"roll_back_on_alert": True}, contracts=[])
    document["overview"]["project"] = f"Step {version}"
    for name, settings in sorted(design.items()):
        [contract] = sample_data.build_document()["contracts"]
        contract["name"] = name
        contract["policy"]["retry"]["max_retries"] = settings["retries"]
        contract["policy"]["timeouts"]["total_ms"] = settings["total_ms"]
        if name == "refunds-api":
            contract["operations"][0] |= {"name": "refund", "path": "/refunds"}
            for base_url in contract["base_urls"]:
                base_url["url"] += "/money"
        document["contracts"].append(contract)
    return document


def build_patch(values_by_contract):
    contracts: dict[str, dict[str, dict[str, object]]] = {}
    for name, values in values_by_contract.items():
        parts = contracts[name] = {}
        if "retries" in values:
            parts["retry"] = {"max_retries": values["retries"]}
        if "wait_ms" in values:
            parts.setdefault("retry", {})["attempt_timeout_ms"] = values["wait_ms"]
            parts["timeouts"] = {"read_ms": values["wait_ms"]}
        if "forced" in values:
            parts["circuit_breaker"] = {"forced": values["forced"]}
    return {"contracts": contracts}


def read_contracts(contracts):
    return {
        name: {
            "retries": contract["retry"]["max_retries"],
            "total_ms": contract["timeouts"]["total_ms"],
            "wait_ms": contract["timeouts"]["read_ms"],
            "forced": contract["circuit_breaker"].get("forced"),
        }
        for name, contract in contracts.items()
    }


def read_seconds(text, start):
    return (datetime.fromisoformat(text) - start).total_seconds() if text else None
