/** What a service that already runs keeps when it is connected: axios's global set-up, and its users' contexts. */
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import axios from "axios";
import { OfflineRegistry, Registry } from "../src/index.js";

const retry = { max_retries: 1, delays_ms: [0], retry_on_statuses: [500] };
const users = new AsyncLocalStorage();

async function serve(t, ...statuses) {
  const received = [];
  const server = createServer((request, response) => {
    received.push(request.headers);
    response.writeHead(statuses.shift() ?? 200).end("fine");
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${server.address().port}`, received };
}

function follow(api, mode) {
  return new OfflineRegistry({ orders: { contracts: { api } } }, { mode }).follow("orders");
}

for (const mode of ["signed", "off"]) {
  test(`in ${mode}, the stand-in for axios has its interceptors and defaults, also later ones`, async (t) => {
    const { url, received } = await serve(t, 503);
    t.after(() => {
      axios.interceptors.request.clear();
      axios.interceptors.response.clear();
      axios.defaults.baseURL = undefined;
    });
    axios.interceptors.request.use((config) => ({ ...config, headers: config.headers.set("x-user", "ann") }));
    const integration = follow({}, mode);
    const client = integration.axios(axios, "api", { global: true });
    axios.interceptors.response.use(null, (error) => client.isAxiosError(error) && axios(error.config));
    axios.defaults.baseURL = url;

    assert.equal((await client.get("/a")).data, "fine");
    await client("/a");
    await axios.get("/a");
    await follow({}, mode).axios(axios, "api").get(url);

    const sentUsers = received.map((headers) => headers["x-user"]);
    assert.deepEqual(sentUsers, ["ann", "ann", "ann", "ann", undefined]);
    assert.equal(integration.counters("api").calls, mode === "off" ? 0 : 3);
    assert.throws(() => integration.axios(axios, "api", { global: true, baseUrl: url }), /axios.defaults apply/);
  });
}

test("calls that wait for a limit or a retry keep their own user", async (t) => {
  const { url, received } = await serve(t, 500, 500);
  const send = (target, init) => fetch(target, { ...init, headers: { ...init.headers, actual: users.getStore() } });
  const integration = follow({ retry, rate_limit: { burst_per_second: 3, burst_action: "wait" } });
  const client = integration.http("api", { fetch: send });
  await Promise.all([..."abcd"].map((user) => users.run(user, client, url, { headers: { expected: user } })));
  assert.equal(received.filter(({ actual, expected }) => actual === expected).length, 6);
});

test("background work doesn't run as the user whose call started it", async (t) => {
  const { url } = await serve(t, 503, 503);
  const seenUsers = new Set();
  const registry = new Registry({
    url,
    token: "a",
    logger: { warn: () => seenUsers.add(users.getStore()) },
  });
  await users.run("ann", () => registry.integration("orders"));
  await registry.close();
  assert.deepEqual([...seenUsers], [undefined]);
});

test("an operation forbids repeats for a client without any address", async () => {
  const integration = follow({ retry, operations: [{ path: "/refunds", idempotent: false, retry }] });
  const client = integration.http("api", { fetch: async () => new Response("", { status: 500 }) });
  assert.equal((await client("v1/refunds?a=b", { method: "PUT" })).verdict.attempts, 1);
  assert.equal((await client("v1/orders", { method: "PUT" })).verdict.attempts, 2);
});

test("calls of contracts that a release took away are counted within a report's limits", async (t) => {
  t.mock.method(console, "warn", () => {});
  const names = Array.from({ length: 60 }, (_, number) => `api-${number}`);
  const longName = "x".repeat(101);
  const registry = new OfflineRegistry({});
  const integration = registry.follow("orders");
  for (const some of [[longName, ...names.slice(0, 30)], names.slice(30), ["api"]]) {
    registry.change("orders", { contracts: Object.fromEntries(some.map((name) => [name, {}])) });
  }
  const fail = async () => new Response("", { status: 500 });
  for (const name of [longName, ...names, "api"]) await integration.http(name, { fetch: fail })("http://a.invalid/");
  const { counters } = integration.report();
  assert.deepEqual(Object.keys(counters), ["api", ...names.slice(0, 49)]);
  assert.equal(counters["api-0"].failures, 1);
});
