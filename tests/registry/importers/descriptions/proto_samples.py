"""A Protobuf file with several services."""

SHOP = """syntax = "proto3";
package shop;
service Catalog { rpc Get (Id) returns (shop.Product); }
service Payment { rpc Charge (Card) returns (Id); }
message Id { string id = 1; }
message Product { map<string, Size> sizes = 1; } // Not a Card.
enum Size { SMALL = 0; }
message Card {
  string card_number = 1;
}
"""
