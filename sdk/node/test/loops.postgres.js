/** What the loops do with their database. tests/sdk/pasted_consumers runs them with real brokers. */
import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { after, beforeEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { Message, OfflineRegistry, UnprocessableError } from "../src/index.js";

const connectionString = process.env.CONTRACT_DATABASE_URL;
assert.ok(connectionString, "set CONTRACT_DATABASE_URL");
const pool = new pg.Pool({ connectionString, options: "-c search_path=node_loops" });
const orders = { deduplication_window: "PT1H", retry: { max_retries: 1, delays_ms: [60_000] }, ordering: "strict" };
const countEvents = async () =>
  (await pool.query("SELECT DISTINCT event_id FROM processed_events WHERE event_id <> 'deduplication-window'"))
    .rowCount;
const hasTable = async () => (await pool.query("SELECT to_regclass('processed_events') AS name")).rows[0].name !== null;
const succeed = () => {};

const warnings = [];
console.warn = (text) => warnings.push(text);

beforeEach(() => {
  warnings.length = 0;
  return pool.query("DROP SCHEMA IF EXISTS node_loops CASCADE; CREATE SCHEMA node_loops");
});
after(() => pool.query("DROP SCHEMA node_loops CASCADE").finally(() => pool.end()));

/** Stands for a connection of amqplib and its channel, and notes what is done with them. */
class Broker extends EventEmitter {
  calls = [];
  createChannel = async () => this;
  prefetch = async () => {};
  ack = () => this.calls.push("ack");
  cancel = async () => this.calls.push("cancel");
  close = async () => this.calls.push("close");

  async consume(_queue, take) {
    this.deliver = (id) => take({ content: Buffer.from("{}"), fields: {}, properties: { messageId: String(id) } });
    return { consumerTag: "1" };
  }
}

/** Stands for Kafka's module, with one message in each topic and no committed offset. */
function buildKafka() {
  class Client {
    metadata = async () => {};
    listOffsets = async ({ topics, timestamp }) => new Map([[topics[0], [timestamp === -1n ? 1n : 0n]]]);
    listCommittedOffsets = async () => new Map();
    close = async () => {};
  }
  return { clientSoftwareVersion: "2.15.0", CompressionAlgorithms: {}, Consumer: Client, Producer: Client };
}

async function waitUntil(isTrue) {
  const deadline = Date.now() + 20_000;
  while (!(await isTrue())) {
    assert.ok(Date.now() < deadline, `never true: ${isTrue}`);
    await sleep(10);
  }
}

function createConsumer(topic = orders) {
  const registry = new OfflineRegistry({ shop: { topics: { orders: topic } } });
  return { registry, consumer: registry.follow("shop").consumer("billing", ["orders"]) };
}

async function startLoop(t, handler = succeed, database = pool) {
  const { consumer } = createConsumer();
  const broker = new Broker();
  const running = consumer.runRabbitMQ(async () => broker, database, handler);
  t.after(() => {
    consumer.stop();
    return running;
  });
  await waitUntil(() => broker.deliver);
  return { consumer, broker, running };
}

test("loops that start at once all get the table", async (t) => {
  const loops = await Promise.all(Array.from({ length: 8 }, () => startLoop(t)));
  for (const [index, { broker }] of loops.entries()) broker.deliver(index);
  await waitUntil(() => loops.every(({ broker }) => broker.calls.includes("ack")));
  assert.deepEqual(warnings, []);
  assert.equal(await countEvents(), 8);
});

test("a table that exists needs no right to create one", async (t) => {
  await pool.query(createConsumer().consumer.schema);
  const readOnly = new pg.Pool({
    connectionString,
    options: `${pool.options.options} -c default_transaction_read_only=on`,
  });
  const { broker } = await startLoop(t, succeed, readOnly);
  t.after(() => readOnly.end());
  broker.deliver(1);
  await waitUntil(() => warnings.length);
  assert.match(warnings[0], /waits for the database: cannot execute INSERT/);
});

test("the table is created once the database answers, and never again", async (t) => {
  const refusal = Object.assign(new Error("refused"), { syscall: "connect" });
  const connect = t.mock.method(pool, "connect", () => Promise.reject(refusal));
  const { broker } = await startLoop(t);
  broker.deliver(1);
  await waitUntil(() => warnings.some((text) => text.includes("waits for the database")));
  connect.mock.restore();
  await waitUntil(() => broker.calls.includes("ack"));
  await pool.query("DROP TABLE processed_events");
  broker.deliver(2);
  await waitUntil(() => warnings.some((text) => text.includes("is kept")));
  assert.equal(await hasTable(), false);
});

test("old IDs are forgotten each hour, and a failure is only logged", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const { broker } = await startLoop(t);
  broker.deliver(1);
  await waitUntil(() => broker.calls.includes("ack"));
  await pool.query("UPDATE processed_events SET processed_at = processed_at - interval '2 hours'");
  t.mock.timers.tick(3_600_000);
  await waitUntil(async () => (await countEvents()) === 0);
  await pool.query("DROP TABLE processed_events");
  t.mock.timers.tick(3_600_000);
  await waitUntil(() => warnings.some((text) => text.includes("old IDs couldn't be deleted")));
});

test("a stop settles the running handler, and leaves the pool as it was", async (t) => {
  const { consumer, broker, running } = await startLoop(t, () => {
    consumer.stop();
    return sleep(100);
  });
  broker.deliver(1);
  await running;
  assert.deepEqual(broker.calls, ["cancel", "ack", "close", "close"]);
  assert.equal(await countEvents(), 1);
  assert.equal(pool.listenerCount("error"), 0);
});

test("a stop interrupts a message's wait", { timeout: 4_000 }, async (t) => {
  const { consumer, broker, running } = await startLoop(t, () => Promise.reject(new Error("closed")));
  broker.deliver(1);
  await waitUntil(() => warnings.length);
  consumer.stop();
  await running;
  assert.ok(!broker.calls.includes("ack"));
});

test("a stop doesn't wait for a connection, and closes it when it comes", { timeout: 4_000 }, async () => {
  const { consumer } = createConsumer();
  const broker = new Broker();
  let open;
  const running = consumer.runRabbitMQ(() => new Promise((resolve) => (open = resolve)), pool, succeed);
  await waitUntil(hasTable);
  consumer.stop();
  await running;
  open(broker);
  await waitUntil(() => broker.calls.includes("close"));
});

test("a connection that has become read-only leaves its pool", async () => {
  const { consumer } = createConsumer();
  await pool.query(consumer.schema);
  await pool.query("SET default_transaction_read_only = on"); // the pool hands this connection out next
  const message = new Message({ topic: "orders", body: {}, messageId: "1" });
  assert.equal((await consumer.receive(pool, message, succeed)).reason, "database_unavailable");
  assert.equal((await consumer.receive(pool, message, succeed)).reason, "done");
});

test("a repeated dead letter goes to the newest destination", async () => {
  const { consumer, registry } = createConsumer({ dead_letter: "misspelt" });
  await pool.query(consumer.schema);
  const message = new Message({ topic: "orders", body: {}, messageId: "1" });
  const first = await consumer.receive(pool, message, () => Promise.reject(new UnprocessableError("no order")));
  for (const topic of [{ dead_letter: "corrected" }, {}]) {
    registry.change("shop", { topics: { orders: topic } });
    assert.deepEqual(await consumer.receive(pool, message, succeed), { ...first, destination: "corrected" });
  }
});

test("a group without offsets waits for the database before it joins, and can be stopped", async (t) => {
  const { consumer, registry } = createConsumer();
  t.mock.method(pool, "connect", () => Promise.reject(new Error("refused")));
  const running = consumer.runKafka(buildKafka(), { bootstrapBrokers: [] }, pool, succeed);
  await waitUntil(() => registry.follow("shop").messageCounts.report()[0]?.stuck_on === "database");
  consumer.stop();
  await running;
});

test("Kafka's loop refuses a client or an option that could lose messages", async () => {
  const { consumer } = createConsumer();
  consumer.stop();
  const kafka = buildKafka();
  const options = { bootstrapBrokers: ["localhost:9092"] };
  await consumer.runKafka(kafka, { ...options, groupId: "billing", autocommit: false, acks: -1 }, pool, succeed);
  for (const client of [undefined, class Consumer {}, { clientSoftwareVersion: "2.9.0" }]) {
    await assert.rejects(consumer.runKafka(client, options, pool, succeed), /2\.15\.0 or later/);
  }
  for (const [name, value] of Object.entries({
    bootstrapBrokers: undefined,
    groupId: "mailer",
    autocommit: 1_000,
    mode: "latest",
    fallbackMode: "fail",
    groupProtocol: "consumer",
    acks: 0,
    compression: "squeeze",
    serializers: {},
    deserializers: {},
    registry: {},
  })) {
    await assert.rejects(consumer.runKafka(kafka, { ...options, [name]: value }, pool, succeed), new RegExp(name));
  }
});

test("wrong arguments are refused before anything connects", async () => {
  const { consumer, registry } = createConsumer();
  const subscribe = (options) => registry.follow("shop").consumer("billing", [{ topic: "orders", ...options }]);
  assert.throws(() => subscribe({ topic: undefined }), /list of topics/);
  assert.throws(() => subscribe({ ordered: true }), /no option "ordered"/);
  assert.throws(() => subscribe({ idFrom: "id" }), /idFrom is "id"/);
  assert.throws(() => subscribe({ queue: "" }), /needs a name/);
  await assert.rejects(consumer.runRabbitMQ("amqp://localhost", pool, succeed), /package amqplib/);
  await assert.rejects(consumer.runRabbitMQ(assert.fail, new pg.Client(), succeed), /must be a pool/);
  await assert.rejects(consumer.runRabbitMQ(assert.fail, pool), /must be a function/);
});
