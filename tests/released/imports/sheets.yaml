# Sheets that every release reads, beside those of the releases' own tests and manuals. Record again after a change.
- |
  From,To,Channel
  Kiosk,Ledger,FTPS
  Kiosk,Depot,NATS
  Depot,Ledger,REST
- |
  Sender;Receiver;Technology
  Kiosk;Ledger;EDIFACT
  Depot;Customs;OFTP2
  Depot;Clinic;HL7
- |
  Source,Target,Via,Status
  Ledger,Kiosk,REST,Live
  Kiosk,Ledger,Kafka,Live
  Depot,Ledger,SFTP,Planned
  Ledger,Depot,SOAP,Live
- |
  ID,Source,Target,Via
  prices,Depot,Kiosk,RabbitMQ
  sales,Kiosk,Ledger,CSV
- |
  Quelle,Ziel,Protokoll,Typ
  Lager Köln,Büro,MQTT,
  Büro,Заказы,JDBC,
  Kasse,Büro,,Batch
  Kasse,Lager Köln,,
- |
  From,To,Via
  Kiosk,Ledger,Kafka
