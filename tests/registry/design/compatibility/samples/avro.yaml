type: record
name: SlotBooked
namespace: yard
doc: Words
fields:
  - {name: dock, type: string, default: a, aliases: [gate]}
  - {name: at, type: {type: long, logicalType: timestamp-millis}}
  - {name: fee, type: {type: bytes, logicalType: decimal, precision: 9, scale: 2}}
  - {name: state, type: {type: enum, name: State, symbols: [OPEN, TAKEN], default: OPEN}}
  - {name: sizes, type: {type: array, items: int}}
  - name: truck
    type: ["null", {type: record, name: Truck, fields: [{name: seal, type: {type: fixed, name: Seal, size: 8}}]}]
