"""Records with files, middleware and two directions, and a simulation of their traffic that knows nothing of graphs."""

SCHEDULE = "daily at 02:00 Europe/London"


def build_contract(protocol, consumer, provider, *, written_by=None, **fields):
    contract = {"name": f"{consumer}-{provider}", "protocol": protocol, "consumer": consumer, "provider": provider}
    contract |= {"classification": "personal", "idempotent": False, "authentication": {"type": "none"}}
    if protocol == "file":
        contract["definition"] = {
            "written_by": written_by,
            "file_pattern": "clearing-{date}.dat",
            "file_format": "fixed_width",
            "location": "sftp://files.example.com/in",
            "schedule": SCHEDULE,
        }
    return contract | fields


def build_document(*contracts, kind="synchronous", **sections):
    parties = [
        {"role": role, "system": contracts[0][role], "team": f"{contracts[0][role]}-team"}
        for role in ("consumer", "provider")
    ]
    overview = {"type": kind, "criticality": "low", "purpose": "Keep both sides informed."}
    return {"overview": overview, "parties": parties, "contracts": list(contracts)} | sections


def go_live(company, slug, document):
    company.approve(slug, document=document)
    company.promote(slug)


def list_disappointed(contracts, down):
    """Try each transfer while these systems are down. Return who fails to connect, or waits for a file in vain."""
    disappointed = set()
    for contract in contracts:
        if down & {contract["consumer"], contract.get("through"), contract["provider"]}:
            disappointed.add(contract["consumer"])
            if contract.get("definition", {}).get("written_by") == "consumer":
                disappointed.add(contract["provider"])
    return disappointed - down


def list_stops(contract):
    """Return the systems that a request, a message or a file visits, in their order."""
    stops = [contract["consumer"], contract.get("through"), contract["provider"]]
    if contract["protocol"] == "amqp" or contract.get("definition", {}).get("written_by") == "provider":
        stops.reverse()
    return [stop for stop in stops if stop]
