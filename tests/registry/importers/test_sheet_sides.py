"""A sheet's protocol says who consumes. An unknown protocol leaves the sides open."""

import pytest

from tests.sheets import read_sheet

SHEETS = {
    "From,To,Channel\nKiosk,Ledger,FTPS\nKiosk,Depot,NATS\nDepot,Ledger,REST\n": [
        {"ledger": "consumer", "kiosk": "provider"},
        {"depot": "consumer", "kiosk": "provider"},
        {"depot": "consumer", "ledger": "provider"},
    ],
    "Sender;Receiver;Technology\nKiosk;Ledger;EDIFACT\nDepot;Customs;OFTP2\nDepot;Clinic;HL7\n": [
        {"kiosk": "", "ledger": ""},
        {"depot": "", "customs": ""},
        {"depot": "", "clinic": ""},
    ],
    "Source,Target,Via\nLedger,Kiosk,REST\nKiosk,Ledger,Kafka\nDepot,Ledger,SFTP\nLedger,Depot,SOAP\n": [
        {"ledger": "consumer", "kiosk": "provider"},
        {"ledger": "consumer", "depot": "provider"},
    ],
    "ID,Source,Target,Via\nprices,Depot,Kiosk,RabbitMQ\nsales,Kiosk,Ledger,CSV\n": [
        {"kiosk": "consumer", "depot": "provider"},
        {"ledger": "consumer", "kiosk": "provider"},
    ],
    "Quelle,Ziel,Protokoll,Typ\nLager Köln,Büro,MQTT,\nBüro,Заказы,JDBC,\nKasse,Büro,,Batch\nKasse,Lager Köln,,\n": [
        {"buro": "consumer", "lager-koln": "provider"},
        {"buro": "", "zakazy": ""},
        {"buro": "consumer", "kasse": "provider"},
        {"kasse": "", "lager-koln": ""},
    ],
}


@pytest.mark.parametrize(("sheet", "roles"), SHEETS.items(), ids=[sheet.partition("\n")[0] for sheet in SHEETS])
def test_the_protocol_decides_the_roles(sheet, roles):
    answers = {"column:Via": "protocol", "column:Channel": "protocol", "caller:REST": "source", "caller:SOAP": "source"}
    imported = read_sheet(sheet, answers=answers)
    assert [integration.parties for integration in imported.integrations.values()] == roles
