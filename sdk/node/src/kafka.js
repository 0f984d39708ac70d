"use strict";

/** @import * as Kafka from "@platformatic/kafka" with { "resolution-mode": "import" } */
/** @import { Subscription } from "./api.js" */
/** @import { ConsumerLoop, HeldMessage, Publication } from "./consumer-loop.js" */
/** @import { KafkaRecord } from "./kafka-records.js" */
const { finishSoon } = require("./consumer-loop.js");
const { KafkaMember } = require("./kafka-member.js");
const { checkKafkaOptions } = require("./kafka-options.js");
const { buildDeadLetter, buildMessage } = require("./kafka-records.js");
const { waitAtMost } = require("./timing.js");

const CONFIRMATION_MS = 30_000;
const PRODUCER_DEFAULTS = {
  idempotent: true,
  acks: -1,
  retries: 3, // without a number, an idempotent producer would never tell why it fails
  compression: "gzip", // the original may only have fitted compressed
};

/** Settles a group's records. What it holds outlasts rebalances and connections. */
class KafkaReader {
  #loop;
  #kafka;
  #options;
  #subscriptions;
  /** The unfinished message of each partition. @type {Map<string, HeldMessage & { offset: bigint }>} */
  #held = new Map();
  /** @type {Kafka.Producer<any, any, any, any> | undefined} */
  #producer;
  // One handler at a time, or many partitions would take all connections of the service's pool.
  #handleInTurn = createTurns();
  // One dead letter at a time, because a failure replaces the producer.
  #publishInTurn = createTurns();

  /**
   * @param {ConsumerLoop} loop @param {any} kafka @param {any} options
   * @param {string} group @param {Subscription[]} subscriptions
   */
  constructor(loop, kafka, options, group, subscriptions) {
    checkKafkaOptions(kafka, options, group);
    this.#loop = loop;
    this.#kafka = /** @type {typeof Kafka} */ (kafka);
    this.#options = { clientId: group, ...options, groupId: group };
    this.#subscriptions = new Map(subscriptions.map((subscription) => [subscription.topic, subscription]));
  }

  /** Reads as one member of the group. Throws the reason why that has ended. */
  async listen() {
    const client = new this.#kafka.Consumer({ ...this.#options });
    client.topics.trackAll(...this.#subscriptions.keys());
    const member = new KafkaMember(this.#loop, client, this.#options, this.#settle.bind(this));
    try {
      await member.run();
    } finally {
      await Promise.allSettled([finishSoon(client.close()), this.#closeProducer()]);
    }
  }

  /** @param {string} topic @param {KafkaRecord} record @param {AbortSignal} signal */
  async #settle(topic, record, signal) {
    const key = `${topic} ${record.partition}`;
    let held = this.#held.get(key);
    if (held?.offset !== record.offset) {
      const subscription = /** @type {Subscription} */ (this.#subscriptions.get(topic));
      held = { message: buildMessage(subscription, record), offset: record.offset, dueAt: 0 };
      this.#held.set(key, held);
    }
    const { message } = held;
    const publish = (/** @type {Publication} */ publication) =>
      this.#publishInTurn(() => this.#publish(buildDeadLetter(record, message, publication), signal));
    const answer = await this.#loop.settle(held, publish, signal, this.#handleInTurn);
    if (answer) this.#held.delete(key);
    return answer;
  }

  /** @param {ReturnType<typeof buildDeadLetter>} deadLetter @param {AbortSignal} signal */
  async #publish(deadLetter, signal) {
    if (this.#loop.hasLostMessages(signal)) throw signal.reason;
    this.#producer ??= new this.#kafka.Producer({ ...PRODUCER_DEFAULTS, ...this.#options });
    try {
      const confirmation = await waitAtMost(this.#producer.send({ messages: [deadLetter] }), CONFIRMATION_MS);
      if (!confirmation) throw new Error(`Kafka hasn't confirmed the dead letter in ${deadLetter.topic}`);
    } catch (error) {
      // If the letter did arrive, Kafka would take this producer's next one for a repetition, and drop it.
      this.#closeProducer().catch(() => {});
      throw error;
    }
  }

  async #closeProducer() {
    const producer = this.#producer;
    this.#producer = undefined;
    if (producer) await finishSoon(producer.close());
  }
}

/** Returns a function that starts each piece of work once the earlier ones have ended. */
function createTurns() {
  /** @type {Promise<unknown>} */
  let last = Promise.resolve();
  /** @template T @param {() => Promise<T>} work */
  return (work) => {
    const turn = last.then(work);
    last = turn.catch(() => {});
    return turn;
  };
}

exports.KafkaReader = KafkaReader;
