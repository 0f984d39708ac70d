/** Prints the microseconds of a plain call and of a wrapped one, for each library and round. */
import { createRequire } from "node:module";
import { OfflineRegistry } from "../../../sdk/node/src/index.js";

const CALLS = 300;
const HEADERS = { "Content-Type": "application/json" };

const axios = createRequire(new URL("../../../sdk/node/", import.meta.url))("axios");
const [settings, endpoint, path, rounds] = process.argv.slice(2);
const integration = await new OfflineRegistry({ orders: JSON.parse(settings) }).integration("orders");

const withFetch = (send, url) => async () => (await send(url, { method: "POST", headers: HEADERS, body: "{}" })).json();
const withAxios = (client) => () => client.post(path, "{}", { headers: HEADERS, proxy: false });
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
  for (let round = 0; round < Number(rounds); round++) {
    console.log(library, await measureMicroseconds(plain), await measureMicroseconds(wrapped));
  }
}
