/** Prints the read timeout in seconds and the number of attempts for each call in contracts.json. */
const { readFileSync } = require("node:fs");
const { OfflineRegistry } = require(`${process.env.SDK}/src/index.js`);
// fetch is never told its timeout, so that is read where the SDK chooses it.
const { selectSettings } = require(`${process.env.SDK}/src/request.js`);

async function observe(integration, baseUrl, method, url) {
  let attempts = 0;
  const fail = async () => {
    attempts++;
    return new Response(null, { status: 500 });
  };
  await integration.http("api", { baseUrl, fetch: fail })(url, { method });
  const { timeouts } = selectSettings(url, { method }, integration.settings.contracts.get("api"), { baseUrl });
  return `${timeouts.readMs / 1_000} ${attempts}`;
}

async function main() {
  for (const { settings, base_url, calls } of JSON.parse(readFileSync("contracts.json"))) {
    const integration = await new OfflineRegistry({ orders: settings }, { mode: "signed" }).integration("orders");
    const lines = await Promise.all(calls.map((call) => observe(integration, base_url, ...call)));
    console.log(lines.join("\n"));
  }
}

main();
