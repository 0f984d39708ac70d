/** Prints the microseconds of a call, by client and round: plain, usual library, full, signed, off, blank. */
import { createRequire } from "node:module";

const CALLS = 150;
const ORDERS = [
  [0, 1, 5, 2, 4, 3],
  [1, 2, 0, 3, 5, 4],
  [2, 3, 1, 4, 0, 5],
  [3, 4, 2, 5, 1, 0],
  [4, 5, 3, 0, 2, 1],
  [5, 0, 4, 1, 3, 2],
];
const { BODY = "{}", GRAPHQL_SETTINGS } = process.env;
const HEADERS = { "Content-Type": "application/json" };

const require = createRequire(new URL("../../../sdk/node/", import.meta.url));
const { OfflineRegistry } = require(`${process.env.SDK ?? "."}/src/index.js`);
const axios = require("axios");
const { ConsecutiveBreaker, TimeoutStrategy, circuitBreaker, handleAll, retry, timeout, wrap } = require("cockatiel");
const [settings, endpoint, path, rounds] = process.argv.slice(2);
const openIntegration = (mode, orders) => new OfflineRegistry({ orders }, { mode }).integration("orders");
const integrations = await Promise.all([
  ...["full", "signed", "off"].map((mode) => openIntegration(mode, JSON.parse(settings))),
  openIntegration("signed", { contracts: { api: {} } }),
]);
if (GRAPHQL_SETTINGS) {
  integrations[2] = await openIntegration("full", JSON.parse(GRAPHQL_SETTINGS));
  integrations[3] = await openIntegration("signed", JSON.parse(GRAPHQL_SETTINGS));
}
const address = { baseUrl: endpoint };

const usualPolicy = wrap(
  retry(handleAll, { maxAttempts: 2 }),
  circuitBreaker(handleAll, { halfOpenAfter: 1_000, breaker: new ConsecutiveBreaker(5) }),
  timeout(5_000, { strategy: TimeoutStrategy.Cooperative, abortOnReturn: false }),
);
const withFetch = (send, url) => async (signal) => {
  const response = await send(url, { method: "POST", headers: HEADERS, body: BODY, signal });
  return response.json();
};
const withAxios = (client) => (signal) => client.post(path, BODY, { headers: HEADERS, proxy: false, signal });
const LIBRARIES = {
  fetch: [
    withFetch(fetch, endpoint + path),
    ...integrations.map((integration) => withFetch(integration.http("api", address), path)),
  ],
  axios: [
    withAxios(axios.create({ baseURL: endpoint })),
    ...integrations.map((integration) => withAxios(integration.axios(axios, "api", address))),
  ],
};

async function measureMicroseconds(send) {
  const before = process.cpuUsage();
  for (let call = 0; call < CALLS; call++) await send();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / CALLS;
}

for (const [library, [plain, ...wrapped]] of Object.entries(LIBRARIES)) {
  const ways = [plain, () => usualPolicy.execute(({ signal }) => plain(signal)), ...wrapped];
  for (let round = 0; round < Number(rounds); round++) {
    // The order changes, because each way pays for collecting the garbage of the one before it.
    const microseconds = [];
    for (const index of ORDERS[round % ORDERS.length]) microseconds[index] = await measureMicroseconds(ways[index]);
    console.log(library, ...microseconds);
  }
}
