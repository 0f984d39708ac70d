/** Prints the microseconds of a call, by client and round: plain, with the usual library, and with the SDK. */
import { createRequire } from "node:module";
import { OfflineRegistry } from "../../../sdk/node/src/index.js";

const CALLS = 300;
const ORDERS = [
  [0, 1, 2],
  [0, 2, 1],
];
const HEADERS = { "Content-Type": "application/json" };

const require = createRequire(new URL("../../../sdk/node/", import.meta.url));
const axios = require("axios");
const { ConsecutiveBreaker, TimeoutStrategy, circuitBreaker, handleAll, retry, timeout, wrap } = require("cockatiel");
const [settings, endpoint, path, rounds] = process.argv.slice(2);
const integration = await new OfflineRegistry({ orders: JSON.parse(settings) }).integration("orders");

const usualPolicy = wrap(
  retry(handleAll, { maxAttempts: 2 }),
  circuitBreaker(handleAll, { halfOpenAfter: 1_000, breaker: new ConsecutiveBreaker(5) }),
  timeout(5_000, { strategy: TimeoutStrategy.Cooperative, abortOnReturn: false }),
);
const withFetch = (send, url) => async (signal) => {
  const response = await send(url, { method: "POST", headers: HEADERS, body: "{}", signal });
  return response.json();
};
const withAxios = (client) => (signal) => client.post(path, "{}", { headers: HEADERS, proxy: false, signal });
const LIBRARIES = {
  fetch: [withFetch(fetch, endpoint + path), withFetch(integration.http("api"), path)],
  axios: [withAxios(axios.create({ baseURL: endpoint })), withAxios(integration.axios(axios, "api"))],
};

async function measureMicroseconds(send) {
  const before = process.cpuUsage();
  for (let call = 0; call < CALLS; call++) await send();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / CALLS;
}

for (const [library, [plain, wrapped]] of Object.entries(LIBRARIES)) {
  const ways = [plain, () => usualPolicy.execute(({ signal }) => plain(signal)), wrapped];
  for (let round = 0; round < Number(rounds); round++) {
    // The order changes, because each way pays for collecting the garbage of the one before it.
    const microseconds = [];
    for (const index of ORDERS[round % 2]) microseconds[index] = await measureMicroseconds(ways[index]);
    console.log(library, ...microseconds);
  }
}
