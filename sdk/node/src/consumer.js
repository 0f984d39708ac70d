"use strict";

/** @import { Delivery, MessageOutcome, PgClient, PgPool } from "./api.js" */
/** @import { ConsumerGroups } from "./consumer-groups.js" */
/** @import { Integration } from "./integration.js" */
/** @import { Transaction } from "./transaction.js" */
const { EventTable } = require("./event-table.js");
const { buildFailureHeaders, buildRetryHeaders, parseTryNumber } = require("./message-headers.js");
const { pickDelayMs } = require("./retries.js");
const { runInTransaction } = require("./transaction.js");

const GROUP = /^\P{C}{1,200}$/u;
const TOPIC = /^\P{C}{1,300}$/u;
const EVENT_ID = /^[^\0\p{Cs}]{1,500}$/u;

/** Runs a group's handlers with the deduplication and the tries of their topics. */
class Consumer {
  #integration;
  #groups;
  #group;
  #topics;
  #table;

  /**
   * @param {Integration} integration @param {ConsumerGroups} groups
   * @param {string} group @param {readonly string[]} topics @param {string} [table]
   */
  constructor(integration, groups, group, topics, table) {
    if (!matches(GROUP, group)) throw new TypeError("a group needs a name of 1 to 200 printable characters");
    if (!Array.isArray(topics) || !topics.length || !topics.every((topic) => matches(TOPIC, topic))) {
      throw new TypeError("a consumer needs a list of topics, each of 1 to 300 printable characters");
    }
    this.#integration = integration;
    this.#groups = groups;
    this.#group = group;
    this.#topics = new Set(topics);
    this.#table = new EventTable(table);
    this.schema = this.#table.schema;
    for (const topic of topics) groups.add(this.#table.name, group, integration, topic);
  }

  /** @param {PgPool | PgClient} database @param {Delivery} delivery @param {(client: any) => unknown} handler */
  async handle(database, delivery, handler) {
    if (!this.#topics.has(delivery.topic)) throw new TypeError(`"${delivery.topic}" is not a topic of this consumer`);
    // A misspelt key would retry a message for ever, or make each one a dead letter.
    for (const key of ["eventId", "tryNumber"]) {
      if (!(key in delivery)) throw new TypeError(`pass ${key}, even if it is undefined`);
    }
    if (typeof handler !== "function") throw new TypeError("the handler must be a function");
    await this.#integration.waitForStart();
    const outcome = await this.#process(database, delivery, handler);
    this.#integration.messageCounts.count(delivery.topic, this.#group, outcome.action);
    return outcome;
  }

  /** @param {PgPool | PgClient} database */
  async forget(database) {
    const windowMs = await this.#groups.findLongestWindowMs(this.#table.name, this.#group);
    if (!windowMs) return 0;
    return runInTransaction(database, async (transaction) => {
      const rowCount = await this.#table.deleteOlder(transaction.client, windowMs, this.#group);
      await transaction.commit();
      return rowCount;
    });
  }

  /**
   * @param {PgPool | PgClient} database @param {Delivery} delivery @param {(client: PgClient) => unknown} handler
   * @returns {Promise<MessageOutcome>}
   */
  async #process(database, delivery, handler) {
    const eventId = parseEventId(delivery.eventId);
    if (!eventId) {
      const error = new TypeError("an event needs an ID of 1 to 500 characters, without NUL");
      return this.#decideAfterFailure(delivery, error, { isFinal: true });
    }
    return runInTransaction(database, async (transaction) => {
      const source = String(delivery.source ?? "");
      const isNew = await this.#table.claimAtOnce(transaction.client, eventId, this.#group, source);
      if (!isNew) return { action: "duplicate", headers: {} };
      const failure = await runAndCommit(transaction, handler);
      return failure ? this.#decideAfterFailure(delivery, failure.error) : { action: "done", headers: {} };
    });
  }

  /** @param {Delivery} delivery @param {unknown} error @returns {MessageOutcome} */
  #decideAfterFailure(delivery, error, { isFinal = false } = {}) {
    const topic = this.#integration.findTopic(delivery.topic);
    if (!topic?.retry) throw error;
    const tryNumber = parseTryNumber(delivery.tryNumber);
    if (isFinal || tryNumber > topic.retry.maxRetries) {
      const headers = buildFailureHeaders(topic.name, this.#group, tryNumber, error);
      return { action: "dead_letter", deadLetter: topic.deadLetter, headers, error };
    }
    const delayMs = Math.round(pickDelayMs(topic.retry, tryNumber - 1));
    return { action: "retry", delayMs, headers: buildRetryHeaders(tryNumber), error };
  }
}

/**
 * Returns the failure of a try that was rolled back. Throws if the try may have taken effect.
 * @param {Transaction} transaction @param {(client: PgClient) => unknown} handler
 */
async function runAndCommit(transaction, handler) {
  let isCommitting = false;
  try {
    await handler(transaction.client);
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
    return { error };
  }
}

/**
 * Refuses what could give two events one ID: rounded numbers, objects, and bytes that aren't UTF-8.
 * @param {unknown} id @returns {string | undefined}
 */
function parseEventId(id) {
  if (Number.isSafeInteger(id) || typeof id === "bigint") return parseEventId(String(id));
  if (ArrayBuffer.isView(id)) {
    const bytes = Buffer.from(id.buffer, id.byteOffset, id.byteLength);
    return bytes.equals(Buffer.from(String(bytes))) ? parseEventId(String(bytes)) : undefined;
  }
  return matches(EVENT_ID, id) ? id : undefined;
}

/** @param {RegExp} pattern @param {unknown} text @returns {text is string} */
function matches(pattern, text) {
  return typeof text === "string" && pattern.test(text);
}

exports.Consumer = Consumer;
