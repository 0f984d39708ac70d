/** Prints the microseconds of a bare call and of a wrapped one, for each round. */
import { setImmediate } from "node:timers/promises";
import { OfflineRegistry } from "../../../sdk/node/src/index.js";

const [settings, endpoint, path, provider, rounds] = process.argv.slice(2);
const calls = provider === "memory" ? 2_000 : 500;
const bare = provider === "memory" ? () => setImmediate(new Response("{}")) : fetch;
const integration = await new OfflineRegistry({ orders: JSON.parse(settings) }).integration("orders");
const wrapped = integration.http("api", { fetch: bare });

async function measureMicroseconds(send, url) {
  const before = process.cpuUsage();
  for (let call = 0; call < calls; call++) {
    const response = await send(url, { method: "POST", headers: { "Content-Type": "application/json" }, body: "{}" });
    await response.json();
  }
  const { user, system } = process.cpuUsage(before);
  return (user + system) / calls;
}

for (let round = 0; round < Number(rounds); round++) {
  console.log(await measureMicroseconds(bare, endpoint + path), await measureMicroseconds(wrapped, path));
}
