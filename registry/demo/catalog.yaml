# The teams, systems and environments of the demo. The first member of a team is its lead.
teams:
  - {slug: checkout, name: Checkout, contact: "checkout@groenmarkt.example, #team-checkout", people: [cora]}
  - {slug: payments, name: Payments, contact: "payments@groenmarkt.example, #team-payments", people: [paul]}
  - {slug: platform, name: Platform and infrastructure, contact: "platform@groenmarkt.example, #platform", people: [ivy, ops], is_platform: true}
  - {slug: fulfilment, name: Warehouses and fulfilment, contact: "fulfilment@groenmarkt.example, #team-fulfilment", people: [femke]}
  - {slug: delivery, name: Delivery, contact: "delivery@groenmarkt.example, #team-delivery", people: [dario, erik]}
  - {slug: catalogue, name: Catalogue and prices, contact: "catalogue@groenmarkt.example, #team-catalogue", people: [nadia, ben]}
  - {slug: customer, name: Customer and loyalty, contact: "customer@groenmarkt.example, #team-customer", people: [lucas, ben]}
  - {slug: finance, name: Finance systems, contact: "finance-systems@groenmarkt.example, #finance-systems", people: [greta]}

systems:
  - {slug: web-shop, name: Web shop, team: checkout, description: "What customers see in a browser; renders pages, keeps baskets."}
  - {slug: order-service, name: Order service, team: checkout, description: "Owns orders from checkout to delivery, and coordinates the order saga."}
  - {slug: payment-service, name: Payment service, team: payments, description: "Reserves, captures and refunds money; talks to banks and card schemes."}
  - {slug: stock-service, name: Stock service, team: fulfilment, description: "Tracks the stock and reservations of each warehouse."}
  - {slug: warehouse-control, name: Warehouse control, team: fulfilment, description: "Directs pickers, totes and conveyors in Almere and Mechelen."}
  - {slug: delivery-planner, name: Delivery planner, team: delivery, description: "Plans the rounds of 220 vans and sells their delivery slots."}
  - {slug: van-tracker, name: Van tracker, team: delivery, description: "Receives positions and door scans from the vans."}
  - {slug: catalogue-service, name: Catalogue service, team: catalogue, description: "Articles, allergens, pictures and search."}
  - {slug: price-engine, name: Price engine, team: catalogue, description: "Turns purchase prices, margins and offers into today's prices."}
  - {slug: customer-app, name: Customer app, team: customer, description: "The app for iOS and Android and the service behind it."}
  - {slug: loyalty-service, name: Loyalty service, team: customer, description: "Keeps the balance of green points."}
  - {slug: notification-service, name: Notification service, team: customer, description: "Sends mail and push messages."}
  - {slug: ledger, name: General ledger, team: finance, description: "Accounting software with a file interface."}
  - {slug: supplier-hub, name: Supplier hub, team: finance, description: "Collects the EDI files of 140 suppliers."}
  - {slug: mail-vendor, name: Mail vendor, team: customer, is_external: true, vendor: Postduif BV, description: "Delivers mail to customers, and reports bounces."}

environments:
  - {slug: local, name: Local, purpose: "On a developer's machine, with the other side mocked"}
  - {slug: staging, name: Staging, purpose: "Everything together, with made-up customers"}
  - {slug: production, name: Production, purpose: "Customers' orders", is_production: true}
  - {slug: belgium, name: Belgium, purpose: "Customers of the shop in Mechelen, a few days after the Netherlands", is_production: true, promoted_from: production}

# Saved views that the user ann shares with all users.
views:
  - {page: integrations, name: In review, query: "revision_state=in_review"}
  - {page: integrations, name: Peak season by criticality, query: "tag=peak-season&order=-criticality"}
  - {page: integrations, name: My records with warnings, query: "findings=warning&owner=~me"}

# Consumers that get a token for production when the demo is loaded.
tokens: [order-service, customer-app]
