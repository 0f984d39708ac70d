// Calls providers through a generated module. Reads {dialect, text, calls} and prints the status of each call, or 0.
import { readFileSync } from "node:fs";

// A timeout signal that nothing holds on to never fires after a garbage collection.
setInterval(gc, 500).unref();

const { dialect, text, calls } = JSON.parse(readFileSync(0, "utf8"));
const source = text.replace(/from "(.+)"/g, (_, name) => `from "${import.meta.resolve(name)}"`);
const generated = dialect === "p-retry" ? JSON.parse(text) : await import(`data:text/javascript,${encodeURIComponent(source)}`);
const library = (await import(dialect)).default;

async function post(url, signal) {
  const response = await fetch(url, { method: "POST", signal });
  await response.text();
  return response;
}

const send = {
  got: (contract, url) => library.post(url, generated.options(contract)),
  "axios-retry": (contract, url) => generated.client(contract, { proxy: false }).post(url),
  cockatiel: (contract, url) => generated.policies[contract].execute(({ signal }) => post(url, signal)),
  "p-retry": (contract, url) =>
    library(async () => {
      const response = await post(url);
      if (response.status === 503) throw Object.assign(new Error("unavailable"), { response });
      return response;
    }, generated[contract]),
}[dialect];

const statuses = [];
for (const [contract, url] of calls) {
  const response = await send(contract, url).catch((error) => error.response);
  statuses.push(response?.status ?? response?.statusCode ?? 0);
}
console.log(JSON.stringify({ statuses }));
