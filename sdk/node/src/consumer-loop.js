"use strict";

/** @import { Answer, LoopHandler, LoopPool, TopicRetry } from "./api.js" */
/** @import { Consumer } from "./consumer.js" */
/** @import { EventTable } from "./event-table.js" */
/** @import { Integration } from "./integration.js" */
/** @import { Message } from "./message.js" */
/** @typedef {Extract<Answer, { action: "publish" }>} Publication */
/**
 * A message that isn't finished. `dueAt` is the earliest time to ask about it again.
 * @typedef {{ message: Message, dueAt: number, failure?: FailedTry }} HeldMessage
 */
/** @typedef {{ at: number, error: unknown, retry: TopicRetry | undefined }} FailedTry with the retry that was signed */
const { isDeepStrictEqual } = require("./builtins.js").util;
const { selectDelays } = require("./decision.js");
const { StartError, describe } = require("./errors.js");
const { nameMessage } = require("./message.js");
const { WAITING_HEADER } = require("./message-headers.js");
const { pickDelayMs } = require("./retries.js");
const { sleep, waitAtMost } = require("./timing.js");

const PAUSE_MS = 5_000;
const RELEASE_CHECK_MS = 500;
const GRACE_MS = 5_000;
const FORGET_EVERY_MS = 3_600_000;
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** What the loops of all brokers share: the database, the way of one message, and reconnecting. */
class ConsumerLoop {
  #consumer;
  #integration;
  #table;
  #pool;
  #handler;
  /** @type {Promise<void> | undefined} */
  #tableCreation;

  /**
   * @param {Consumer} consumer @param {Integration} integration @param {string} group @param {EventTable} table
   * @param {LoopPool} pool @param {LoopHandler<any>} handler @param {AbortSignal} stopSignal
   */
  constructor(consumer, integration, group, table, pool, handler, stopSignal) {
    if (typeof pool?.totalCount !== "number") {
      throw new TypeError("the database must be a pool of the package pg, because one client can't reconnect");
    }
    if (typeof handler !== "function") throw new TypeError("the handler must be a function");
    this.#consumer = consumer;
    this.#integration = integration;
    this.#table = table;
    this.#pool = pool;
    this.#handler = handler;
    this.group = group;
    this.stopSignal = stopSignal;
  }

  /**
   * Runs each listener again and again, until the stop.
   * @param {(() => Promise<void>)[]} listeners @param {() => Promise<void>} stateWindows
   */
  async run(listeners, stateWindows) {
    if (this.stopSignal.aborted) return;
    // Without a listener, the loss of an idle connection would end the process.
    const logLoss = (/** @type {unknown} */ error) => this.warn("a database connection was lost", error);
    this.#pool.on("error", logLoss);
    const timer = setInterval(() => this.#forget(), FORGET_EVERY_MS);
    this.#createTableOnce()
      .then(() => this.#tableCreation && !this.stopSignal.aborted && stateWindows())
      .catch((error) => this.warn("the deduplication windows couldn't be stored yet", error));
    try {
      await Promise.all(listeners.map((listen) => this.#keepListening(listen)));
    } finally {
      clearInterval(timer);
      this.#pool.off("error", logLoss);
    }
  }

  /** Refuses a group that would read a topic from its beginning, and may only have been renamed. @param {string} topic */
  async refuseRenamedGroup(topic) {
    const { group } = this;
    if (!(await this.#askDatabase(topic, () => this.#table.hasOnlyOtherGroups(this.#pool, group)))) return;
    throw new StartError(
      `the group ${group} has no offsets, and the table ${this.#table.name} only has IDs of other groups, ` +
        `so each message of ${topic} would be processed again. If the group was renamed, copy its offsets with ` +
        "kafka-consumer-groups.sh. If it is new, set isNewGroup",
    );
  }

  /** Asks until the database answers. Meanwhile, the topic is stuck. @param {string} topic @param {() => Promise<boolean>} ask */
  async #askDatabase(topic, ask) {
    const { messageCounts } = this.#integration;
    const since = Date.now();
    for (;;) {
      try {
        const answer = await interruptOn(ask(), this.stopSignal);
        messageCounts.endWait(topic, this.group, since);
        return answer;
      } catch (error) {
        this.stopSignal.throwIfAborted();
        this.warn(`the consumer of ${topic} waits for the database`, error);
        messageCounts.postpone(topic, this.group, { since, obstacle: "database" });
        await sleep(PAUSE_MS, this.stopSignal);
      }
    }
  }

  /**
   * Asks about a message until it is finished or the signal aborts. Returns the last answer if it is finished.
   * @param {HeldMessage} held @param {(publication: Publication) => Promise<void>} publish @param {AbortSignal} signal
   * @param {<T>(work: () => Promise<T>) => Promise<T>} inTurn
   */
  async settle(held, publish, signal, inTurn = (work) => work()) {
    const { message } = held;
    message.progress.isInLoop = true;
    while (!signal.aborted) {
      if (held.dueAt) await this.#waitUntilDue(held, signal);
      try {
        const answer = await inTurn(() => this.#receive(message, signal));
        if (!answer) break;
        if (answer.action === "wait") {
          const retry = this.#integration.findTopic(message.topic)?.retry;
          const at = performance.now();
          held.failure = answer.reason === "retry" ? { at, error: answer.error, retry } : undefined;
          held.dueAt = at + answer.delayMs;
          continue;
        }
        if (answer.action === "publish") {
          if (this.hasLostMessages(signal)) break;
          await finishSoonAfter(publish(answer), signal);
          const since = message.progress.waitingSince;
          if (!answer.headers[WAITING_HEADER])
            this.#integration.messageCounts.endWait(message.topic, this.group, since);
        }
        return answer;
      } catch (error) {
        this.warn(`${nameMessage(message)} is kept`, error);
        held.failure = undefined;
        held.dueAt = performance.now() + PAUSE_MS;
      }
    }
    return undefined;
  }

  /** @param {HeldMessage} held @param {AbortSignal} signal */
  async #waitUntilDue(held, signal) {
    while (!signal.aborted) {
      this.#followRelease(held);
      const remainingMs = held.dueAt - performance.now();
      if (remainingMs <= 0) return;
      await pause(Math.min(remainingMs, RELEASE_CHECK_MS), signal);
    }
  }

  /** @param {HeldMessage} held */
  #followRelease(held) {
    const { message, failure } = held;
    const retry = this.#integration.findTopic(message.topic)?.retry;
    if (!failure || isDeepStrictEqual(retry, failure.retry)) return;
    const tries = message.progress.tryNumber - 1;
    failure.retry = retry;
    held.dueAt = failure.at + pickDelayMs(selectDelays(retry, tries, failure.error), tries - 1);
  }

  /** Unless it is a stop, another consumer may have them now, and publish its own copy. @param {AbortSignal} signal */
  hasLostMessages(signal) {
    return signal.aborted && signal.reason !== this.stopSignal.reason;
  }

  /** @param {string} text @param {unknown} error */
  warn(text, error) {
    this.#integration.warn(`${text}: ${describeWithParts(error)}`);
  }

  /** @param {() => Promise<void>} listen */
  async #keepListening(listen) {
    while (!this.stopSignal.aborted) {
      try {
        await listen();
      } catch (error) {
        if (error instanceof StartError) throw error;
        if (error !== this.stopSignal.reason) this.warn("the consumer will connect to its broker again", error);
      }
      await pause(PAUSE_MS, this.stopSignal);
    }
  }

  /** @param {Message} message @param {AbortSignal} signal */
  async #receive(message, signal) {
    if (!signal.aborted) await this.#createTableOnce();
    if (signal.aborted) return undefined;
    return this.#consumer.receive(this.#pool, message, (client) => this.#handler(client, message));
  }

  /** A table that disappears later isn't created again: an empty one would let duplicates through. */
  #createTableOnce() {
    this.#tableCreation ??= this.#table.createIfMissing(this.#pool).catch((error) => {
      this.warn(`the table ${this.#table.name} couldn't be found or created`, error);
      this.#tableCreation = undefined;
    });
    return this.#tableCreation;
  }

  #forget() {
    this.#consumer.forget(this.#pool).catch((error) => this.warn("old IDs couldn't be deleted", error));
  }
}

/** Waits until the time is over or the signal aborts. @param {number} ms @param {AbortSignal} signal */
function pause(ms, signal) {
  return sleep(ms, signal).catch(() => {});
}

/** Rejects with the signal's reason as soon as it aborts. @template T @param {Promise<T>} work @param {AbortSignal} signal */
async function interruptOn(work, signal) {
  await waitAtMost(work, LONGEST_TIMER_MS, signal);
  return work;
}

/** A broker that doesn't answer must not hold up a stop. @param {Promise<unknown>} work */
async function finishSoon(work) {
  const finishing = work.then(() => true);
  if (!(await waitAtMost(finishing, GRACE_MS))) throw new Error("the broker didn't answer");
}

/** @param {Promise<unknown>} work @param {AbortSignal} signal */
function finishSoonAfter(work, signal) {
  return interruptOn(work, signal).catch(() => finishSoon(work));
}

/** An error for several addresses or attempts has its reason in its parts. @param {any} error @returns {string} */
function describeWithParts(error) {
  const lastPart = error?.errors?.at?.(-1);
  return lastPart ? `${error.message} ${describeWithParts(lastPart)}`.trim() : describe(error);
}

exports.ConsumerLoop = ConsumerLoop;
exports.finishSoon = finishSoon;
exports.interruptOn = interruptOn;
exports.pause = pause;
