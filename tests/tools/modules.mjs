// Calls providers through a generated module. Reads {dialect, text, calls} and prints the status of each call, or 0.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

// A timeout signal that nothing holds on to never fires after a garbage collection.
setInterval(gc, 500).unref();

const { dialect, text, calls } = JSON.parse(readFileSync(0, "utf8"));
const source = text.replace(/from "(.+)"/g, (_, name) => `from "${import.meta.resolve(name)}"`);
const generated = text.startsWith("{")
  ? JSON.parse(text)
  : await import(`data:text/javascript,${encodeURIComponent(source)}`);
const library = (await import(dialect)).default;

const breakers = {};

async function fetchWhole(url, options, isError = () => false) {
  const response = await fetch(url, options);
  await response.text();
  if (isError(response.status)) throw Object.assign(new Error("failed"), { response });
  return response;
}

const send = {
  got: (contract, url, options) => library(url, { ...options, ...generated.options(contract) }),
  "axios-retry": (contract, url, { body, ...options }) =>
    generated.client(contract, { proxy: false }).request({ url, data: body, ...options }),
  cockatiel: (contract, url, options) =>
    generated.policies[contract].execute(({ signal }) => fetchWhole(url, { ...options, signal })),
  "p-retry": (contract, url, options) =>
    library(() => fetchWhole(url, options, (status) => status === 503), generated[contract]),
  opossum: (contract, url, options) => {
    breakers[contract] ??= new library(fetchWhole, generated[contract]);
    return breakers[contract].fire(url, options, (status) => status >= 400);
  },
}[dialect];

const statuses = [];
for (const { contract, endpoint, method, path, headers, size, pause } of calls) {
  await sleep(pause);
  const options = { method, headers, body: "x".repeat(size) || undefined };
  const response = await send(contract, endpoint + path, options).catch((error) => error.response);
  statuses.push(response?.status ?? response?.statusCode ?? 0);
}
console.log(JSON.stringify({ statuses }));
