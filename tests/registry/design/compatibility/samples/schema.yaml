$schema: https://json-schema.org/draft/2020-12/schema
title: SlotBooked
description: Words
required: [dock]
additionalProperties: false
dependentRequired: {gate: [size]}
properties:
  dock: {$ref: "#/$defs/Dock"}
  gate: {oneOf: [{type: string, format: uuid}, {type: integer, multipleOf: 2, exclusiveMinimum: 0}]}
  size: {type: array, prefixItems: [{const: 1}], items: {type: number}, uniqueItems: true, minItems: 1}
  labels: {patternProperties: {"^a": {type: boolean}}, propertyNames: {maxLength: 9}, not: {required: [old]}}
if: {required: [size]}
then: {minProperties: 3}
$defs:
  Dock: {enum: [a, b], default: a, examples: [Words]}
