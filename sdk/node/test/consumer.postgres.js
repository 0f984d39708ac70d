/** What is particular to pg. It needs CONTRACT_DATABASE_URL, so `npm test` leaves it out. */
import assert from "node:assert/strict";
import { after, beforeEach, test } from "node:test";
import pg from "pg";
import { CircuitOpenError, Message, OfflineRegistry, TryLater, UnprocessableError } from "../src/index.js";

const connectionString = process.env.CONTRACT_DATABASE_URL;
assert.ok(connectionString, "set CONTRACT_DATABASE_URL");
const pool = new pg.Pool({ connectionString, options: "-c search_path=node_consumer" });
const orders = { deduplication_window: "PT1H", dead_letter: "dlq", retry: { max_retries: 2, delays_ms: [10, 20] } };
const integration = new OfflineRegistry({ shop: { topics: { orders } } }).follow("shop");
const consumer = integration.consumer("billing", ["orders"]);
const buildMessage = (options) => new Message({ topic: "orders", body: "", messageId: "1", ...options });
const receive = (handler, options, database = pool) => consumer.receive(database, buildMessage(options), handler);
const bill = (client) => client.query("INSERT INTO invoices DEFAULT VALUES");
const fail = () => Promise.reject(new Error("closed"));
const countRows = async (table) => (await pool.query(`SELECT FROM ${table}`)).rowCount;

const warnings = [];
console.warn = (text) => warnings.push(text);

beforeEach(() =>
  pool.query(`DROP SCHEMA IF EXISTS node_consumer CASCADE; CREATE SCHEMA node_consumer;
    ${consumer.schema}; CREATE TABLE invoices ()`),
);
after(() => pool.query("DROP SCHEMA node_consumer CASCADE").finally(() => pool.end()));

async function connect(t) {
  const client = new pg.Client(pool.options);
  await client.connect();
  t.after(() => client.end());
  return client;
}

test("of many deliveries at once, one takes over from the one that fails", async () => {
  let runs = 0;
  const handler = async (client) => {
    await bill(client);
    await client.query("SELECT pg_sleep(0.1)");
    if (++runs === 1) await fail();
  };
  const answers = await Promise.all(Array.from({ length: 20 }, () => receive(handler)));
  assert.deepEqual(answers.map(({ reason }) => reason).sort(), ["done", ...Array(18).fill("duplicate"), "retry"]);
  assert.equal(await countRows("invoices"), 1);
  assert.equal(pool.idleCount, pool.totalCount);
});

test("one client takes one message at a time", async (t) => {
  const client = await connect(t);
  const first = receive(bill, {}, client);
  await assert.rejects(receive(bill, { messageId: "2" }, client), /pass a pool/);
  assert.equal((await first).reason, "done");
  assert.equal(client.listenerCount("error"), 0);
});

test("an open transaction is neither committed nor rolled back", async (t) => {
  const client = await connect(t);
  await client.query("BEGIN");
  await bill(client);
  await assert.rejects(receive(bill, {}, client), /already open/);
  await assert.rejects(consumer.forget(client), /already open/);
  assert.equal(await countRows("invoices"), 0);
  await client.query("COMMIT");
  assert.equal(await countRows("invoices"), 1);
});

test("a connection that is lost while the handler waits costs no try", async () => {
  const answer = await receive(async (client) => {
    await bill(client);
    const ending = new Promise((resolve) => client.once("end", resolve));
    await pool.query("SELECT pg_terminate_backend($1)", [client.processID]);
    await ending;
  });
  assert.equal(answer.reason, "database_unavailable");
  assert.equal((await receive(bill)).reason, "done");
  assert.equal(await countRows("invoices"), 1);
});

test("a statement that fails after the handler has returned fails the try", async () => {
  const handler = (client) => {
    bill(client).then(() => client.query("SELECT 1/0").catch(() => {}));
  };
  assert.equal((await receive(handler)).reason, "retry");
  assert.equal(await countRows("processed_events"), 0);
});

test("a handler's own commit uses no try, and its event then counts as a duplicate", async () => {
  for (const messageId of ["COMMIT", "COMMIT; BEGIN", "COMMIT; SELECT 1/0"]) {
    const commit = (client) => client.query(messageId);
    await assert.rejects(receive(commit, { messageId }), /committed by itself/);
    assert.equal((await receive(bill, { messageId })).reason, "duplicate");
  }
});

test("an ID counts as its text, unless two events could share that", async () => {
  const receiveId = async (messageId) => (await receive(bill, { messageId })).reason;
  for (const eventId of [0, "😀".repeat(500)]) assert.equal(await receiveId(eventId), "done");
  for (const eventId of ["0", 0n, Buffer.from("0")]) assert.equal(await receiveId(eventId), "duplicate");
  for (const eventId of [undefined, {}, 2 ** 53, Number.NaN, Buffer.from([255]), "\ud800"]) {
    assert.equal(await receiveId(eventId), "dead_letter");
  }
  assert.equal(await countRows("invoices"), 2);
});

test("anything that is thrown gives failure headers", async () => {
  class NoStock extends Error {}
  for (const [error, errorClass, message] of [
    [new NoStock(), "NoStock", "NoStock"],
    [new DOMException("late", "TimeoutError"), "TimeoutError", "late"],
    ["closed", "string", "closed"],
    [{ message: "closed" }, "object", "closed"],
    [undefined, "undefined", "undefined"],
    [Object.create(null), "object", "object"],
  ]) {
    const lastTry = { headers: { "x-registry-try": Buffer.from("3") } };
    const { headers } = await receive(() => Promise.reject(error), lastTry);
    assert.deepEqual([headers["x-registry-error-class"], headers["x-registry-error-message"]], [errorClass, message]);
  }
});

test("forget uses the longest window of the group in all integrations", async () => {
  const registry = new OfflineRegistry({ shop: { topics: { orders } } });
  const billing = registry.follow("shop").consumer("billing", ["orders"]);
  registry.follow("bank").consumer("billing", ["refunds"]);
  await billing.receive(pool, buildMessage(), bill);
  await pool.query("UPDATE processed_events SET processed_at = processed_at - interval '3 hours'");
  assert.equal(await billing.forget(pool), 0);
  registry.change("bank", { topics: { refunds: { deduplication_window: "PT4H" } } });
  assert.equal(await billing.forget(pool), 0);
  registry.change("bank", { topics: { refunds: { deduplication_window: "PT2H" } } });
  assert.equal(await billing.forget(pool), 2);
});

test("wrong arguments are thrown, and cost no try", async () => {
  assert.throws(() => integration.consumer("", ["orders"]), /a group needs/);
  for (const topics of ["orders", [], [""]]) assert.throws(() => integration.consumer("a", topics), /list of topics/);
  await assert.rejects(receive(bill, {}, { query: pool.query.bind(pool) }), /a pool or a client/);
  await assert.rejects(consumer.receive(pool, { topic: "orders" }, bill), /pass a Message/);
  await assert.rejects(receive(undefined), /must be a function/);
  assert.throws(() => buildMessage({ offset: 1 }), /needs its partition/);
});

test("a position keeps its spelling for any timestamp", async () => {
  for (const timestamp of [undefined, new Date(5), "6", 1_790_000_000_123_456_789n]) {
    await receive(bill, { messageId: undefined, partition: 0, offset: "9007199254740993", timestamp });
  }
  const { rows } = await pool.query("SELECT event_id FROM processed_events WHERE consumer_group = 'billing'");
  const expected = ["-1", "1790000000123456789", "5", "6"].map((time) => `0-9007199254740993-${time}`);
  assert.deepEqual(rows.map((row) => row.event_id).sort(), expected);
});

test("a tombstone has no JSON", () => {
  const tombstone = buildMessage({ body: null, partition: 0, offset: 0 });
  assert.throws(() => tombstone.json(), new UnprocessableError("the message is a tombstone, which has no body"));
});

test("an outage is also found among the causes of an error", async () => {
  const circular = new Error("closed");
  circular.cause = circular;
  for (const [cause, reason] of [
    [new TryLater("closed"), "try_later"],
    [new CircuitOpenError("bank", 1), "try_later"],
    [circular, "retry"],
  ]) {
    assert.equal((await receive(() => Promise.reject(new Error("no invoice", { cause })))).reason, reason);
  }
});

test("handlers that run at once each have their own first call", async () => {
  const contracts = { bank: { circuit_breaker: { forced: "open" } }, mail: {} };
  const suppliers = new OfflineRegistry({ suppliers: { contracts } }).follow("suppliers");
  const callAndFail = (contract) => async (client) => {
    await client.query("SELECT pg_sleep(0.05)");
    const send = suppliers.http(contract, { fetch: async () => new Response() });
    await send("a").finally(fail);
  };
  const answers = await Promise.all(["bank", "mail"].map((name) => receive(callAndFail(name), { messageId: name })));
  assert.deepEqual([answers[0].reason, answers[1].reason], ["try_later", "retry"]);
});

test("a wait that another instance took over ends after a minute of other results", async (t) => {
  const shop = new OfflineRegistry({}).follow("shop");
  const billing = shop.consumer("billing", ["orders"]);
  let skippedMs = 0;
  const startedAt = performance.now();
  t.mock.method(performance, "now", () => startedAt + skippedMs);
  const readObstacle = () => shop.messageCounts.report()[0].stuck_on;
  await billing.receive(pool, buildMessage(), () => Promise.reject(new TryLater("closed")));
  skippedMs = 59_000;
  await billing.receive(pool, buildMessage({ messageId: "2" }), bill);
  assert.equal(readObstacle(), "try_later");
  skippedMs = 61_000;
  assert.equal(readObstacle(), undefined);
});

test("the log doesn't quote a body that isn't JSON", async () => {
  await receive(bill, { idFrom: "body:id", body: "<secret>" });
  assert.match(warnings.at(-2), /failed: the body isn't JSON: Unexpected token$/);
});

test("an ID can't forge a line of the log", async () => {
  await receive(fail, { messageId: "1\nall is well", partition: 1, offset: 7 });
  assert.match(warnings.at(-1), /try 1 of the message "1\\nall is well" of orders \(partition 1, offset 7\) failed/);
});
