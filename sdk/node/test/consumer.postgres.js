/** What is particular to pg. It needs CONTRACT_DATABASE_URL, so `npm test` leaves it out. */
import assert from "node:assert/strict";
import { after, beforeEach, test } from "node:test";
import pg from "pg";
import { OfflineRegistry } from "../src/index.js";

const connectionString = process.env.CONTRACT_DATABASE_URL;
assert.ok(connectionString, "set CONTRACT_DATABASE_URL");
const pool = new pg.Pool({ connectionString, options: "-c search_path=node_consumer" });
const orders = { deduplication_window: "PT1H", retry: { max_retries: 2, delays_ms: [10, 20] } };
const integration = new OfflineRegistry({ shop: { topics: { orders } } }).follow("shop");
const consumer = integration.consumer("billing", ["orders"]);
const delivery = { topic: "orders", eventId: "1", tryNumber: 1 };
const bill = (client) => client.query("INSERT INTO invoices DEFAULT VALUES");
const fail = () => Promise.reject(new Error("closed"));
const countRows = async (table) => (await pool.query(`SELECT FROM ${table}`)).rowCount;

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
  const outcomes = await Promise.all(Array.from({ length: 20 }, () => consumer.handle(pool, delivery, handler)));
  assert.deepEqual(outcomes.map(({ action }) => action).sort(), ["done", ...Array(18).fill("duplicate"), "retry"]);
  assert.equal(await countRows("invoices"), 1);
  assert.equal(pool.idleCount, pool.totalCount);
});

test("one client takes one message at a time", async (t) => {
  const client = await connect(t);
  const first = consumer.handle(client, delivery, bill);
  await assert.rejects(consumer.handle(client, { ...delivery, eventId: "2" }, bill), /pass a pool/);
  assert.equal((await first).action, "done");
  assert.equal(client.listenerCount("error"), 0);
});

test("an open transaction is neither committed nor rolled back", async (t) => {
  const client = await connect(t);
  await client.query("BEGIN");
  await bill(client);
  await assert.rejects(consumer.handle(client, delivery, bill), /already open/);
  await assert.rejects(consumer.forget(client), /already open/);
  assert.equal(await countRows("invoices"), 0);
  await client.query("COMMIT");
  assert.equal(await countRows("invoices"), 1);
});

test("a connection that is lost while the handler waits costs one try", async () => {
  const outcome = await consumer.handle(pool, delivery, async (client) => {
    await bill(client);
    const ending = new Promise((resolve) => client.once("end", resolve));
    await pool.query("SELECT pg_terminate_backend($1)", [client.processID]);
    await ending;
  });
  assert.equal(outcome.action, "retry");
  assert.equal((await consumer.handle(pool, delivery, bill)).action, "done");
  assert.equal(await countRows("invoices"), 1);
});

test("a statement that fails after the handler has returned fails the try", async () => {
  const handler = (client) => {
    bill(client).then(() => client.query("SELECT 1/0").catch(() => {}));
  };
  assert.equal((await consumer.handle(pool, delivery, handler)).action, "retry");
  assert.equal(await countRows("processed_events"), 0);
});

test("a handler's own commit is thrown, whatever follows it", async () => {
  for (const eventId of ["COMMIT", "COMMIT; BEGIN", "COMMIT; SELECT 1/0"]) {
    const handling = consumer.handle(pool, { ...delivery, eventId }, (client) => client.query(eventId));
    await assert.rejects(handling, /committed by itself/);
  }
});

test("an ID counts as its text, unless two events could share that", async () => {
  const handle = async (eventId) => (await consumer.handle(pool, { ...delivery, eventId }, bill)).action;
  for (const eventId of [0, "😀".repeat(500)]) assert.equal(await handle(eventId), "done");
  for (const eventId of ["0", 0n, Buffer.from("0")]) assert.equal(await handle(eventId), "duplicate");
  for (const eventId of [undefined, {}, 2 ** 53, Number.NaN, Buffer.from([255]), "\ud800"]) {
    assert.equal(await handle(eventId), "dead_letter");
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
    const lastTry = { ...delivery, tryNumber: Buffer.from("3") };
    const { headers } = await consumer.handle(pool, lastTry, () => Promise.reject(error));
    assert.deepEqual([headers["x-registry-error-class"], headers["x-registry-error-message"]], [errorClass, message]);
  }
});

test("forget uses the longest window of the group in all integrations", async () => {
  const registry = new OfflineRegistry({ shop: { topics: { orders } } });
  const billing = registry.follow("shop").consumer("billing", ["orders"]);
  registry.follow("bank").consumer("billing", ["refunds"]);
  await billing.handle(pool, delivery, bill);
  await pool.query("UPDATE processed_events SET processed_at = processed_at - interval '3 hours'");
  assert.equal(await billing.forget(pool), 0);
  registry.change("bank", { topics: { refunds: { deduplication_window: "PT4H" } } });
  assert.equal(await billing.forget(pool), 0);
  registry.change("bank", { topics: { refunds: { deduplication_window: "PT2H" } } });
  assert.equal(await billing.forget(pool), 1);
});

test("wrong arguments are thrown, and cost no try", async () => {
  assert.throws(() => integration.consumer("", ["orders"]), /a group needs/);
  for (const topics of ["orders", [], [""]]) assert.throws(() => integration.consumer("a", topics), /list of topics/);
  await assert.rejects(consumer.handle({ query: pool.query.bind(pool) }, delivery, bill), /a pool or a client/);
  await assert.rejects(consumer.handle(pool, { topic: "orders", eventId: "1" }, bill), /pass tryNumber/);
  await assert.rejects(consumer.handle(pool, { topic: "orders", tryNumber: 1 }, bill), /pass eventId/);
  await assert.rejects(consumer.handle(pool, delivery), /must be a function/);
});
