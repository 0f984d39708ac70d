# The users of the demo. All of them have this password, which is only used in the demo.
password: fresh-basil

people:
  - username: ann
    name: Ann Vermeer
    groups: [lead-architects]
    who: Lead architect; writes the design records
    try_this: Sign “Live payment status” as author; change a retry of “Orders to payments”
  - username: cora
    name: Cora Lindqvist
    who: Leads Checkout; signs as consumer lead
    try_this: Sign “Live payment status” for the consumer
  - username: paul
    name: Paul Okafor
    who: Leads Payments; signs as provider lead
    try_this: Sign “Live payment status” for the provider
  - username: ivy
    name: Ivy Brandt
    groups: [administrators]
    staff: true
    who: Leads Platform; signs for it and manages the catalog
    try_this: Sign “Shop to catalogue”; issue a service token under Account
  - username: zoe
    name: Zoe Castellan
    groups: [approvers]
    who: Head of engineering; approves
    try_this: Sign “Shop to catalogue” last and see it go live
  - username: ops
    name: Oskar Petrov
    groups: [on-call]
    who: On call for Platform
    try_this: Redrive dead letters of “Orders to loyalty”; stop the retries of “Orders to payments” for an hour
  - username: erik
    name: Erik Sandberg
    external: true
    who: A contractor in Delivery; sees only its integrations
    try_this: Search for “ledger” and find nothing
  - username: audrey
    name: Audrey Klein
    groups: [auditors]
    who: Auditor; reads everything, changes nothing
    try_this: Verify the signatures of “Orders to payments”
  - username: ben
    name: Ben Osei
    groups: [architects]
    who: Architect for customer and catalogue
    try_this: Compare the two approved versions of “Orders to payments”
  - username: femke
    name: Femke de Wit
    who: Leads Fulfilment
    try_this: Read “Orders to warehouse”
  - username: dario
    name: Dario Rossi
    who: Leads Delivery
    try_this: Read “Vans to app”
  - username: nadia
    name: Nadia Haddad
    who: Leads Catalogue; has signed “Shop to catalogue”
    try_this: Look at her signature on the review
  - username: lucas
    name: Lucas Moreau
    who: Leads Customer; configures its dead letters
    try_this: Read why “Orders to loyalty” was approved with warnings; look at its dead letters
  - username: greta
    name: Greta Nilsson
    who: Leads Finance systems
    try_this: See what the draft of “Payments to ledger” changes
  - username: mallory
    name: Mallory Quinn
    who: An employee without team or rights
    try_this: Try to sign anything
