"""Pages as a company's wiki has them: some follow the template, some roughly, and some not at all."""

SYSTEMS = ("Web Shop", "Warehouse", "Billing", "CRM", "Carrier Gateway", "Data Lake", "Identity", "Pricing")
TEAMS = ("Shop", "Logistics", "Finance", "Sales", "Transport", "Analytics", "Security", "Revenue")
TEMPLATE = """# Integration Design Document

**Project:** Renewal **Integration:** {name} **Version:** 1.3 **Status:** Approved

## Document History

| Version | Date | Author | Changes |
|---|---|---|---|
| 1.3 | 2024-05-02 | Ines Old | New timeout |

## 1. Integration Overview & Context

**Integration Name:** {name}
**Type:** Synchronous (REST/gRPC)

**Business Purpose:** {consumer} needs data of {provider}.

**Criticality:** High

**Parties:**

| Party | System | Team | Contact |
|---|---|---|---|
| Consumer (caller) | {consumer} | {consumer_team} | team@example.com |
| Provider (server) | {provider} | {provider_team} | |

## 3. Service Contracts

### 3.1 Integration: Things API {number}

**Protocol:** REST

#### Request Contract

**Endpoint:** `GET https://things{number}.example.com/v1/things`

#### Timeout Configuration

Read timeout: 60 s

We raised it during the migration, and should lower it again.

## Approval

| Role | Name | Date | Signature |
|---|---|---|---|
| Approver | Otto Former | 2024-05-03 | signed |
"""
FACT_SHEET = """# {name}

| | |
|---|---|
| Status | Approved |
| Version | 2.1 |
| Owner | {consumer_team} |
| Source system | {consumer} |
| Target system | {provider} |

## Description
{consumer} sends every change to {provider}. Timeout per call: 5 seconds.

## Known problems
- Slow on Mondays
- See [the ticket](https://tickets.example.com/{number})
"""
PROSE = """{name}
=====

We built this in 2019, when {consumer} first had to talk to {provider}. Ask Bob if it breaks.

    POST /things
    GET /things/42

It retries a few times, we think. Signed off by the architecture board in March.
"""


def get_sides(number: int) -> tuple[int, int]:
    """Return the positions of the consumer and the provider."""
    consumer = number % len(SYSTEMS)
    return consumer, (consumer + 1 + number // len(SYSTEMS) % (len(SYSTEMS) - 1)) % len(SYSTEMS)


def write_page(number: int) -> tuple[str, bytes]:
    consumer, provider = get_sides(number)
    text = (TEMPLATE, FACT_SHEET, PROSE)[number % 3].format(
        name=f"Interface {number:03}",
        number=number,
        consumer=SYSTEMS[consumer],
        provider=SYSTEMS[provider],
        consumer_team=TEAMS[consumer],
        provider_team=TEAMS[provider],
    )
    return f"page-{number:03}.md", text.encode()


def answer_systems(fields):
    """Type the systems that the table of `write_page(0)`, `write_page(1)` … leaves empty."""
    typed = {}
    for name, text in fields.items():
        role, _, number = name.partition("-")
        if role in ("consumer", "provider") and not text:
            typed[name] = SYSTEMS[get_sides(int(number))[role == "provider"]]
    return typed


SHEET = """Interface,Source,Target,Technology,Priority,Frequency,Comment
Stock levels,Warehouse,Web Shop,REST,High,on demand,
Invoices,Billing,Archive,SFTP,Medium,daily,Since 2017
Customer changed,CRM,Data Lake,Kafka,Low,,
Price list,Pricing,Till,SOAP,,hourly,Replace next year
Old report,Archive,Data Lake,,,,Nobody knows
"""
