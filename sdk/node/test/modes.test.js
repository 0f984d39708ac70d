/** How the mode is chosen, and that each signed setting changes only its own behaviour. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import axios from "axios";
import nodeFetch from "node-fetch";
import { fetch as undiciFetch } from "undici";
import { OfflineRegistry } from "../src/index.js";

const LIMIT_MS = 3_000;
const SLOW_MS = 5_500;
const RETRY = { max_retries: 1, delays_ms: [0], retry_on_statuses: [503], retry_on_network_errors: true };
const ANSWERS = {
  fine: (response) => response.end(),
  busy: (response) => response.writeHead(503).end(),
  failed: (response) => response.writeHead(500).end(),
  expired: (response) => response.writeHead(401).end(),
  moved: (response) => response.writeHead(307, { location: "/b" }).end(),
  slow: (response) => setTimeout(() => response.end(), SLOW_MS).unref(),
  dripping: (response) => response.write("a", () => ANSWERS.slow(response)),
};

async function serve(t, ...answers) {
  const received = [];
  const server = createServer(async (request, response) => {
    received.push({ headers: request.headers, body: await text(request) });
    (answers.shift() ?? ANSWERS.fine)(response);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${server.address().port}`, received, server };
}

function openIntegration({ tracing, ...contract }, mode) {
  return new OfflineRegistry({ orders: { contracts: { api: contract }, tracing } }, { mode }).integration("orders");
}

test("the option wins unless the variable says off, and an unknown variable warns once", async (t) => {
  const warn = t.mock.method(console, "warn", () => {});
  t.after(() => delete process.env.REGISTRY_MODE);
  for (const [mode, variable, expected] of [
    [undefined, " ", "signed"],
    [undefined, " Signed ", "signed"],
    ["OFF ", "signed", "off"],
    ["observe", "off", "off"],
    ["signed", "OFF", "off"],
    [undefined, "observe", "signed"],
    ["signed", "observe", "signed"],
  ]) {
    process.env.REGISTRY_MODE = variable;
    assert.equal((await new OfflineRegistry({}, { mode }).integration("orders")).mode, expected);
  }
  assert.equal(warn.mock.callCount(), 1);
});

test("off needs no URL or token, and starts no timer", () => {
  const program = `
    globalThis.setTimeout = globalThis.fetch = () => process.exit(1);
    const { Registry } = require("../src/index.js");
    new Registry({ mode: "off" }).integration("orders").then((integration) => {
      console.log(integration.problem);
    });`;
  const options = { cwd: new URL(".", import.meta.url), encoding: "utf8", timeout: 30_000 };
  const output = execFileSync(process.execPath, ["--input-type=commonjs", "--eval", program], options);
  assert.equal(output, "the mode is off\n");
});

test("off keeps the address, the credentials and the verdict", async (t) => {
  const { url: baseUrl, received } = await serve(t, ANSWERS.expired);
  const integration = await openIntegration({}, "off");
  const tokens = ["old", "new", "other"];
  const options = { baseUrl, credentials: () => tokens.shift() };
  await integration.http("api", options)("a");
  await integration.axios(axios, "api", options).get("a");
  const sentTokens = received.map(({ headers }) => headers.authorization);
  assert.deepEqual(sentTokens, ["Bearer old", "Bearer new", "Bearer other"]);
  assert.equal((await integration.http("api", { baseUrl })("a")).verdict.attempts, 1);
  assert.equal((await integration.axios(axios, "api", { baseUrl }).get("a")).status, 200);
});

test("an unknown contract passes, and is logged once", async (t) => {
  const warn = t.mock.method(console, "warn", () => {});
  const { url, received } = await serve(t);
  const send = (await openIntegration({ tracing: { headers: ["traceparent"] } })).http("typo");
  assert.deepEqual([(await send(url)).status, (await send(url)).status], [200, 200]);
  assert.deepEqual([received[0].headers.traceparent, warn.mock.callCount()], [undefined, 1]);
});

test("a call's timer ends with its body", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const mock = t.mock.fn(async () => new Response("a"));
  const send = (await openIntegration({ timeouts: { total_ms: LIMIT_MS } })).http("api", { fetch: mock });
  const [response] = [await send("read"), await send("unread")];
  await response.text();
  await new Promise(setImmediate);
  for (let step = 0; step < 2; step++) t.mock.timers.tick(LIMIT_MS);
  const aborted = mock.mock.calls.map((call) => call.arguments[1].signal.aborted);
  assert.deepEqual(aborted, [false, true]);
});

function withFetch(plainFetch) {
  return async (integration, url, { body = "a", method = "PUT", timeout } = {}) => {
    const send = integration?.http("api", { fetch: plainFetch }) ?? plainFetch;
    const response = await send(url, { method, body, duplex: "half", signal: timeout && AbortSignal.timeout(timeout) });
    await response.text();
    return response.status;
  };
}

/** Without an integration, each uses the plain client. */
const SENDERS = {
  fetch: withFetch(fetch),
  undici: withFetch(undiciFetch),
  "node-fetch": withFetch(nodeFetch),
  axios: async (integration, url, { body = "a", method = "PUT", timeout } = {}) => {
    const client = integration?.axios(axios, "api") ?? axios;
    return (await client.request({ url, method, data: body, timeout })).status;
  },
};
/** Each setting, and all that it changes. */
const ONE_SETTING = [
  [{}, {}],
  [{ endpoint: "http://a.invalid" }, {}],
  [{ timeouts: { read_ms: LIMIT_MS } }, { slow: "timeout" }],
  [{ timeouts: { total_ms: LIMIT_MS } }, { slow: "timeout", dripping: "timeout" }],
  [{ timeouts: { total_ms: 60_000 } }, {}],
  [{ retry: RETRY }, { busy: 200 }],
  [{ idempotency_header: "Idempotency-Key" }, { "idempotency-key": "sent" }],
  [{ tracing: { headers: ["X-Request-ID"] } }, { "x-request-id": "sent" }],
  [{ circuit_breaker: { consecutive_failures: 1 } }, { "failed fine": "CircuitOpenError" }],
  [{ rate_limit: { daily_quota: 2 } }, { "fine fine fine": "LimitReachedError" }],
];

function describeError(error) {
  const isTimeout = ["TimeoutError", "AbortError"].includes(error.name) || error.code === "ECONNABORTED";
  return isTimeout ? "timeout" : (error.status ?? error.name);
}

/** Returns the outcome of each scene's last call, and the names of the headers that the provider got. */
async function observe(t, send, setting) {
  const behaviour = {};
  const play = async (scene) => {
    const answers = scene.split(" ").map((name) => ANSWERS[name]);
    const { url, received } = await serve(t, ...answers);
    const integration = setting && (await openIntegration(setting));
    for (const _ of answers) behaviour[scene] = await send(integration, url).catch(describeError);
    for (const name of Object.keys(received[0].headers)) behaviour[name] = "sent";
  };
  for (const scene of ["busy", "moved", "failed fine", "fine fine fine"]) await play(scene);
  await Promise.all(["slow", "dripping"].map(play));
  return behaviour;
}

test("one signed setting changes only its own behaviour", { concurrency: true }, async (parent) => {
  const compare = async (t, send) => {
    const settings = [undefined, ...ONE_SETTING.map(([setting]) => setting)];
    const [plain, ...behaviours] = await Promise.all(settings.map((setting) => observe(t, send, setting)));
    const expected = ONE_SETTING.map(([, changes]) => ({ ...plain, ...changes }));
    assert.deepEqual(behaviours, expected);
  };
  await Promise.all(Object.entries(SENDERS).map(([name, send]) => parent.test(name, (t) => compare(t, send))));
});

for (const [name, send] of Object.entries(SENDERS)) {
  test(`${name}: the client's own timeout is a failure while none is signed`, async (t) => {
    const { url } = await serve(t, ANSWERS.slow);
    const integration = await openIntegration({ circuit_breaker: { consecutive_failures: 1 } });
    assert.equal(await send(integration, url, { timeout: 200 }).catch(describeError), "timeout");
    const { calls, failures, timeouts } = integration.counters("api");
    assert.deepEqual([calls, failures, timeouts, integration.breakerState("api")], [1, 1, 1, "open"]);
  });

  test(`${name}: signed retries send a stream again, to the signed endpoint`, async (t) => {
    const { url: endpoint, received } = await serve(t, ANSWERS.busy);
    await send(await openIntegration({ endpoint, retry: RETRY }), "a", { body: Readable.from([Buffer.from("ab")]) });
    const bodies = received.map(({ body }) => body);
    assert.deepEqual(bodies, ["ab", "ab"]);
  });

  test(`${name}: a POST is not repeated if the target of its redirect refuses it`, async (t) => {
    const busy = await serve(t, (response) => response.writeHead(429).end());
    const stopped = await serve(t);
    const integration = await openIntegration({ retry: { ...RETRY, retry_on_statuses: [429] } });
    for (const target of [stopped, busy]) {
      const { url, received } = await serve(t, (response) => response.writeHead(303, { location: target.url }).end());
      stopped.server.close();
      await send(integration, url, { method: "POST" }).catch(describeError);
      assert.equal(received.length, 1);
    }
  });
}

test("only off accepts an old axios", async () => {
  const oldAxios = { ...axios, VERSION: "1.7.7" };
  const [off, signed] = await Promise.all([openIntegration({}, "off"), openIntegration({})]);
  assert.equal(off.axios(oldAxios, "api", { baseUrl: "http://a.invalid" }).defaults.baseURL, "http://a.invalid");
  assert.throws(() => signed.axios(oldAxios, "api"), /use 1.12 or later/);
});
