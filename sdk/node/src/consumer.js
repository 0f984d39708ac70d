"use strict";

/** @import { Answer, ConsumerOptions, LoopHandler, LoopPool, PgClient, PgPool, Subscription } from "./api.js" */
/** @import { ConsumerGroups } from "./consumer-groups.js" */
/** @import { Failure } from "./decision.js" */
/** @import { Integration } from "./integration.js" */
/** @import { Transaction } from "./transaction.js" */
const { ConsumerLoop } = require("./consumer-loop.js");
const { Decision } = require("./decision.js");
const { UnprocessableError } = require("./errors.js");
const { EventTable } = require("./event-table.js");
const { HandlerCalls } = require("./handler-calls.js");
const { KafkaReader } = require("./kafka.js");
const { Message } = require("./message.js");
const { isForOtherGroups } = require("./message-headers.js");
const { readIdentity } = require("./message-ids.js");
const { listenToRabbitMQ } = require("./rabbitmq.js");
const { parseSubscription } = require("./subscriptions.js");
const { runInTransaction } = require("./transaction.js");

const GROUP = /^\P{C}{1,200}$/u;
const TOPIC = /^\P{C}{1,300}$/u;

/** Runs a group's handlers with the deduplication and the tries of their topics. */
class Consumer {
  #integration;
  #groups;
  #group;
  #topics;
  #subscriptions;
  #table;
  #isNewGroup;
  #stopping = new AbortController();

  /**
   * @param {Integration} integration @param {ConsumerGroups} groups
   * @param {string} group @param {readonly (string | Subscription)[]} entries @param {ConsumerOptions} options
   */
  constructor(integration, groups, group, entries, { table, isNewGroup = false }) {
    if (!matches(GROUP, group)) throw new TypeError("a group needs a name of 1 to 200 printable characters");
    const topics = Array.isArray(entries) ? entries.map((entry) => entry?.topic ?? entry) : [];
    if (!topics.length || !topics.every((topic) => matches(TOPIC, topic))) {
      throw new TypeError("a consumer needs a list of topics, each of 1 to 300 printable characters");
    }
    this.#integration = integration;
    this.#groups = groups;
    this.#group = group;
    this.#topics = new Set(topics);
    this.#subscriptions = entries.map(parseSubscription);
    this.#table = new EventTable(table);
    this.#isNewGroup = isNewGroup;
    this.schema = this.#table.schema;
    for (const topic of topics) groups.add(this.#table.name, group, integration, topic);
  }

  /** @param {() => PromiseLike<unknown>} connect @param {LoopPool} pool @param {LoopHandler<any>} handler */
  async runRabbitMQ(connect, pool, handler) {
    if (typeof connect !== "function") throw new TypeError("pass a function that calls connect of the package amqplib");
    const loop = this.#createLoop(pool, handler);
    const listeners = this.#subscriptions.map((subscription) => () => listenToRabbitMQ(loop, connect, subscription));
    await loop.run(listeners, () => this.#stateWindows(pool));
  }

  /** @param {unknown} kafka @param {object} options @param {LoopPool} pool @param {LoopHandler<any>} handler */
  async runKafka(kafka, options, pool, handler) {
    const loop = this.#createLoop(pool, handler);
    const reader = new KafkaReader(loop, kafka, options, this.#subscriptions, this.#isNewGroup);
    await loop.run([() => reader.listen()], () => this.#stateWindows(pool)).finally(() => reader.closeProducer());
  }

  stop() {
    this.#stopping.abort();
  }

  /** @param {LoopPool} pool @param {LoopHandler<any>} handler */
  #createLoop(pool, handler) {
    return new ConsumerLoop(this, this.#integration, this.#group, this.#table, pool, handler, this.#stopping.signal);
  }

  /**
   * @param {PgPool | PgClient} database @param {unknown} message @param {(client: any) => unknown} handler
   * @returns {Promise<Answer>}
   */
  async receive(database, message, handler) {
    if (!(message instanceof Message)) throw new TypeError("pass a Message, because it remembers its tries");
    if (!this.#topics.has(message.topic)) throw new TypeError(`"${message.topic}" is not a topic of this consumer`);
    if (typeof handler !== "function") throw new TypeError("the handler must be a function");
    if (isForOtherGroups(message, this.#group)) return { action: "acknowledge", reason: "skipped" };
    await this.#integration.waitForStart();
    const decision = new Decision(this.#integration, this.#group, message);
    const publication = decision.repeatPublication() ?? decision.rescue();
    if (publication) return publication;
    try {
      const { eventId, source } = readIdentity(message);
      message.progress.eventId = eventId;
      const ending = await this.#runTry(database, eventId, source, handler);
      return typeof ending === "string" ? decision.acknowledge(ending) : decision.judgeFailure(ending);
    } catch (error) {
      return error instanceof UnprocessableError ? decision.judgeFailure({ error }) : decision.judgeOwnError(error);
    }
  }

  /** @param {PgPool | PgClient} database */
  async forget(database) {
    await this.#stateWindows(database);
    return runInTransaction(database, async (transaction) => {
      const rowCount = await this.#table.deleteUnneeded(transaction.client, this.#group);
      await transaction.commit();
      return rowCount;
    });
  }

  /** @param {PgPool | PgClient} database */
  async #stateWindows(database) {
    const windowsMs = await this.#groups.listWindowsMs(this.#table.name, this.#group);
    await runInTransaction(database, async (transaction) => {
      await this.#table.stateWindows(transaction.client, windowsMs, this.#group);
      await transaction.commit();
    });
  }

  /**
   * @param {PgPool | PgClient} database @param {string} eventId @param {string} source
   * @param {(client: PgClient) => unknown} handler
   * @returns {Promise<"done" | "duplicate" | Failure>}
   */
  #runTry(database, eventId, source, handler) {
    return runInTransaction(database, async (transaction) => {
      const isNew = await this.#table.claim(transaction.client, eventId, this.#group, source);
      if (!isNew) return "duplicate";
      return (await runAndCommit(transaction, handler)) ?? "done";
    });
  }
}

/**
 * Returns the failure of a try that was rolled back. Throws if the try may have taken effect.
 * @param {Transaction} transaction @param {(client: PgClient) => unknown} handler
 */
async function runAndCommit(transaction, handler) {
  const calls = new HandlerCalls();
  let isCommitting = false;
  try {
    await calls.watch(() => handler(transaction.client));
    await transaction.requireIntact();
    isCommitting = true;
    await transaction.commit();
    return undefined;
  } catch (error) {
    await transaction.rollBack();
    const status = await transaction.readStatus();
    if (isCommitting && status !== "aborted") throw error;
    if (status === "committed") {
      throw new Error("the handler committed by itself, so the event now counts as a duplicate", { cause: error });
    }
    return { error, hasLostDatabase: status === "unknown", shouldWait: calls.showsOutage(error) };
  }
}

/** @param {RegExp} pattern @param {unknown} text @returns {text is string} */
function matches(pattern, text) {
  return typeof text === "string" && pattern.test(text);
}

exports.Consumer = Consumer;
