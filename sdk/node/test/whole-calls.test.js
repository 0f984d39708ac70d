/** Compares the reports with what the callers of each real client saw. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { Writable } from "node:stream";
import { json, text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { after, describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import axios from "axios";
import nodeFetch from "node-fetch";
import { Agent, fetch as undiciFetch } from "undici";
import { OfflineRegistry, Registry } from "../src/index.js";

const BODY_MS = 300;
const TOTAL_MS = 3_000;
const RETRY = { max_retries: 1, delays_ms: [0], retry_on_statuses: [503], retry_on_network_errors: true };
const NOTHING = { calls: 0, failures: 0, timeouts: 0, good: 0, bad: 0, rescued: 0, cancelled: 0, own_timeouts: 0 };
const SUCCESS = { calls: 1, good: 1 };
const FAILURE = { calls: 1, failures: 1, bad: 1 };
const TIMEOUT = { ...FAILURE, timeouts: 1 };
const servers = [];
const seenUrls = new Set();
const ANSWERS = {
  fine: (response) => response.end("ab"),
  slow: (response) => response.write("a", () => setTimeout(() => response.end("b"), BODY_MS)),
  endless: (response) => response.write("a"),
  failing: (response) => response.writeHead(500).write("a"),
  broken: (response) => response.write("a", () => setTimeout(() => response.destroy(), BODY_MS)),
  reset: (response) => response.destroy(),
  silent: () => {},
  flaky: (response, url) => response.writeHead(seenUrls.has(url) ? 200 : 503).end("ab"),
};

async function serve(answer) {
  const server = createServer(answer).listen(0, "127.0.0.1").unref();
  servers.push(server);
  await once(server, "listening");
  return `http://127.0.0.1:${server.address().port}`;
}

const endpoint = await serve(({ url }, response) => {
  ANSWERS[url.split("/")[1]](response, url);
  seenUrls.add(url);
});
const sum = (counts) => counts.reduce((total, count) => total + count);

function wrapFetch(fetch) {
  return (integration, credentials) => async (path, options) =>
    (await integration.http("api", { fetch, credentials })(path, options)).body;
}

function wrapAxios(responseType, config) {
  return (integration, credentials) => async (path, options) => {
    const client = integration.axios(axios, "api", { config, credentials });
    return (await client.get(path, { responseType, validateStatus: null, ...options })).data;
  };
}

const STREAMING_CLIENTS = {
  fetch: wrapFetch(),
  undici: wrapFetch(undiciFetch),
  "node-fetch": wrapFetch(nodeFetch),
  "axios with a stream": wrapAxios("stream"),
};
const CLIENTS = {
  ...STREAMING_CLIENTS,
  axios: wrapAxios("text"),
  "axios over fetch": wrapAxios("text", { adapter: "fetch" }),
};

function connect(createClient, settings, credentials) {
  const contracts = { api: { endpoint, retry: { max_retries: 0 }, timeouts: { total_ms: 60_000 }, ...settings } };
  const integration = new OfflineRegistry({ orders: { contracts } }).follow("orders");
  const open = createClient(integration, credentials);
  const report = () => integration.report().counters.api;
  const expect = async (expected) => {
    await sleep(20);
    report();
    const { calls, failures, timeouts, whole_calls: whole } = report();
    const { rescued, cancelled, own_timeouts } = whole;
    const [good, bad] = [sum(whole.successes), sum(whole.failures)];
    const reported = { calls, failures, timeouts, good, bad, rescued, cancelled, own_timeouts };
    assert.deepEqual(reported, { ...NOTHING, ...expected });
    return whole;
  };
  return { integration, open, expect, read: async (path, options) => text(await open(path, options)) };
}

const CASES = {
  async "a slow body"(start) {
    const { read, expect } = start();
    const startedAt = performance.now();
    assert.equal(await read("slow"), "ab");
    const { slowest_success_ms: ms } = await expect(SUCCESS);
    assert.ok(ms >= BODY_MS - 2 && ms <= performance.now() - startedAt, `${ms} ms`);
  },
  async "a body that the total cuts"(start) {
    const { read, expect } = start({ timeouts: { total_ms: TOTAL_MS } });
    await assert.rejects(read("endless"));
    assert.equal((await expect(TIMEOUT)).slowest_success_ms, 0);
  },
  async "a broken body"(start) {
    const { read, expect } = start();
    await assert.rejects(read("broken"));
    await expect(FAILURE);
  },
  async "a rescued call"(start) {
    const { read, expect } = start({ retry: RETRY });
    await read(`flaky/${Math.random()}`);
    await expect({ ...SUCCESS, rescued: 1 });
  },
  async "a retry that fails too"(start) {
    const { read, expect } = start({ retry: RETRY });
    await assert.rejects(read("reset"));
    await expect(FAILURE);
  },
  async "a cancelled call"(start) {
    const { read, expect } = start();
    const controller = new AbortController();
    setTimeout(() => controller.abort(), 50);
    await assert.rejects(read("silent", { signal: controller.signal }));
    await expect({ cancelled: 1 });
  },
};

const STREAM_CASES = {
  async "an open stream that its caller closes"(start) {
    const { open, expect } = start();
    for await (const _chunk of await open("endless")) {
      await sleep(BODY_MS);
      assert.ok((await expect({ calls: 1 })).longest_open_ms >= BODY_MS);
      break;
    }
    const whole = await expect(SUCCESS);
    assert.ok(whole.slowest_success_ms >= BODY_MS);
    assert.equal(whole.longest_open_ms, 0);
  },
  async "an unread body that the total passes"(start) {
    const { open, expect } = start({ timeouts: { total_ms: TOTAL_MS } });
    const startedAt = performance.now();
    const body = await open("endless");
    const headersMs = Math.ceil(performance.now() - startedAt);
    body.on?.("error", () => {});
    await sleep(TOTAL_MS);
    assert.ok((await expect(SUCCESS)).slowest_success_ms <= headersMs);
  },
  async "an unread body that is closed late"(start) {
    const { open, expect } = start();
    const startedAt = performance.now();
    const body = await open("endless");
    const headersMs = Math.ceil(performance.now() - startedAt);
    await sleep(BODY_MS);
    await (body.cancel ? body.cancel() : body.destroy());
    assert.ok((await expect(SUCCESS)).slowest_success_ms <= headersMs);
  },
  async "a failed call whose body is cut"(start) {
    const { read, expect } = start({ timeouts: { total_ms: TOTAL_MS } });
    await assert.rejects(read("failing"));
    await expect(FAILURE);
  },
  async "the caller's timeout in the body"(start) {
    const { read, expect } = start();
    const signal = AbortSignal.timeout(TOTAL_MS);
    await assert.rejects(read("endless", { signal }));
    assert.ok((await expect({ ...TIMEOUT, own_timeouts: 1 })).own_timeout_ms > TOTAL_MS / 2);
  },
};

// With credentials, the SDK follows redirects itself, and axios gets another adapter.
const CREDENTIALS = Object.entries({ "no credentials": undefined, credentials: () => "token" });

function testEachClient(isSelected) {
  for (const [client, createClient] of Object.entries(CLIENTS)) {
    const cases = Object.entries({ ...CASES, ...(client in STREAMING_CLIENTS && STREAM_CASES) });
    for (const [name, check] of cases.filter(([name]) => isSelected(name))) {
      for (const [variant, credentials] of CREDENTIALS) {
        test(`${variant}, ${client}: ${name}`, () => check((settings) => connect(createClient, settings, credentials)));
      }
    }
  }
}

describe("whole calls", { timeout: 120_000 }, () => {
  after(() => {
    for (const server of servers) server.close().closeAllConnections();
  });

  // The cases with a time limit run second, so that loading the clients doesn't use up their time.
  const hasTimeLimit = (name) => /total|cut|timeout/.test(name);
  describe("without a time limit", { concurrency: true }, () => testEachClient((name) => !hasTimeLimit(name)));
  describe("with a time limit", { concurrency: true }, () => testEachClient(hasTimeLimit));

  for (const [variant, credentials] of CREDENTIALS) {
    test(`${variant}: axios's timeout is that of the latest call, until one ends a call`, async () => {
      const { read, expect } = connect(CLIENTS.axios, {}, credentials);
      await read("fine", { timeout: 9_000 });
      assert.equal((await expect(SUCCESS)).own_timeout_ms, 9_000);
      await assert.rejects(read("silent", { timeout: 100 }));
      await read("fine", { timeout: 9_000 });
      assert.equal((await expect({ ...TIMEOUT, calls: 3, good: 2, own_timeouts: 1 })).own_timeout_ms, 100);
    });
  }

  test("an own timeout counts although the signed total ends the last attempt", async () => {
    const { read, expect } = connect(CLIENTS.axios, { retry: RETRY, timeouts: { total_ms: TOTAL_MS } });
    await assert.rejects(read("silent", { timeout: 1_800 }));
    assert.equal((await expect({ ...TIMEOUT, timeouts: 2, own_timeouts: 1 })).own_timeout_ms, 1_800);
  });

  test("a dispatcher's timeout is the client's own", async () => {
    const { read, expect } = connect(CLIENTS.undici);
    await assert.rejects(read("silent", { dispatcher: new Agent({ headersTimeout: 100 }) }));
    await expect({ ...FAILURE, own_timeouts: 1 });
  });

  test("a pipeline whose destination closes is no failure", async () => {
    const { open, expect } = connect(CLIENTS["axios with a stream"]);
    const destination = new Writable({ write: () => destination.destroy() });
    await assert.rejects(pipeline(await open("endless"), destination));
    await expect(SUCCESS);
  });

  test("a clone counts once, and a broken body stays out of the metrics", async () => {
    const { integration, expect } = connect(CLIENTS.fetch);
    const response = await integration.http("api")("slow");
    assert.deepEqual([await response.clone().text(), await response.text()], ["ab", "ab"]);
    await assert.rejects((await integration.http("api")("broken")).text());
    assert.ok((await expect({ ...FAILURE, calls: 2, good: 1 })).slowest_success_ms >= BODY_MS - 2);
    assert.equal(integration.counters("api").failures, 0);
  });

  test("calls without settings stay apart, unless a release took the settings away", async () => {
    const registry = new OfflineRegistry({});
    const integration = registry.follow("orders");
    for (const contracts of [{ other: {} }, { api: {} }, { other: {} }]) {
      registry.change("orders", { contracts });
      await integration.http("api")(`${endpoint}/fine`);
    }
    assert.equal(integration.report().counters.api.calls, 2);
    assert.equal(integration.counters("api").calls, 3);
  });

  test("names without settings are limited, and each warning is logged once", async () => {
    const { url, reports } = await serveRegistry({ warnings: ["too many durations"] });
    const warnings = [];
    const registry = new Registry({ url, token: "a", logger: { warn: (line) => warnings.push(line) } });
    const names = Array.from({ length: 51 }, (_, number) => `api-${number}`);
    try {
      for (const name of ["a".repeat(101), "a\0", ...names])
        await registry.follow("draft").http(name)(`${endpoint}/fine`);
    } finally {
      await registry.close();
    }
    assert.deepEqual(Object.keys(reports.at(-1).unserved.draft), names.slice(0, 50));
    assert.equal(warnings.filter((line) => line.includes("too many durations")).length, 1);
    assert.equal(warnings.filter((line) => line.includes("not reported")).length, 1);
  });

  test("a short job reports for a draft", async () => {
    for (const ending of ["await registry.close()", "process.exit()"]) {
      const reports = await runJob(ending);
      assert.deepEqual(reports.at(-1).integrations, {});
      assert.equal(sum(reports.at(-1).unserved.draft.api.whole_calls.successes), 1);
    }
  });
});

/** A registry without any release. */
async function serveRegistry(reply) {
  const reports = [];
  const url = await serve(async (request, response) => {
    if (request.method !== "POST") return response.writeHead(404).end("{}");
    reports.push(await json(request));
    response.setHeader("content-type", "application/json");
    response.end(JSON.stringify(reply));
  });
  return { url, reports };
}

async function runJob(ending) {
  const { url, reports } = await serveRegistry({});
  const program = `
    import { Registry } from "../src/index.js";
    const registry = new Registry({ url: "${url}", token: "a" });
    await (await registry.follow("draft").http("api")("${endpoint}/fine")).text();
    ${ending};`;
  const options = { cwd: new URL(".", import.meta.url), timeout: 30_000 };
  await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", program], options);
  return reports;
}
