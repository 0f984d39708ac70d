/** The demo's consumer for Node.js: pays for orders through the SDK, and prints what changes. */
import { setTimeout as sleep } from "node:timers/promises";
import { Registry } from "../../sdk/node/src/index.js";

const OUTCOMES = {
  CircuitOpenError: "not sent, circuit open",
  LimitReachedError: "not sent, limit reached",
  TimeoutError: "timed out",
};

const [url, instance, name, contract, cacheDir, baseUrl] = process.argv.slice(2);
const registry = new Registry({ url, token: process.env.REGISTRY_TOKEN, instance, cacheDir });
const integration = await registry.integration(name, { waitMs: 5_000 });
const payments = integration.http(contract, { baseUrl });
console.log(`uses release ${integration.settings.release} of ${integration.settings.environment}`);
integration.onChange((_, { release, revision }) => console.log(`uses release ${release} now: version ${revision}`));

const outcomes = new Map();
setInterval(() => {
  const calls = [...outcomes.values()].reduce((sum, count) => sum + count, 0);
  console.log(`${calls} calls: ${[...outcomes].map(([outcome, count]) => `${count} × ${outcome}`).join(", ")}`);
  outcomes.clear();
}, 5_000);

for (let breaker = "closed"; ; await sleep(250 + Math.random() * 500)) {
  const body = JSON.stringify({ orderId: `ord_${crypto.randomUUID()}`, amountCents: 8745 });
  const outcome = await payments("payments", { method: "POST", headers: { "content-type": "application/json" }, body })
    .then((response) => response.status)
    .catch((error) => OUTCOMES[error.name] ?? "no answer");
  outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
  const state = integration.breakerState(contract);
  if (state !== breaker) console.log(`circuit breaker: ${breaker} → ${state}`);
  breaker = state;
}
