/** calls.cjs SETTINGS: posts a GraphQL query with each client. */
const axios = require("axios");
const { OfflineRegistry } = require(process.env.SDK);

const QUERY = { query: "{ total }" };

async function main() {
  const shop = await new OfflineRegistry({ shop: JSON.parse(process.argv[2]) }).integration("shop");
  const headers = { "Content-Type": "application/json" };
  await shop.http("usual")("graphql", { method: "POST", headers, body: JSON.stringify(QUERY) });
  await shop.axios(axios, "usual").post("graphql", QUERY, { proxy: false, validateStatus: null });
  process.exit();
}

main();
