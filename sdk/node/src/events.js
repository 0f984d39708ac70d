"use strict";

/** @import { Logger, PoolClient } from "./api.js" */
const { EventTable } = require("./event-table.js");

/**
 * Runs an event's effect once, on a client from a pool.
 * @template {PoolClient} Client
 */
class ProcessedEvents {
  #pool;
  #table;
  #logger;

  /** @param {{ connect(): Promise<Client> }} pool @param {{ table?: string, logger?: Logger }} options */
  constructor(pool, { table, logger = console } = {}) {
    this.#pool = pool;
    this.#table = new EventTable(table);
    this.#logger = logger;
    this.schema = this.#table.schema;
  }

  /**
   * @param {string} eventId @param {string} group @param {(client: Client) => unknown} effect
   * @param {{ source?: string }} options
   */
  async processOnce(eventId, group, effect, { source } = {}) {
    if (!eventId || !group) throw new TypeError("an event needs an ID, and a consumer needs a group");
    return this.#inTransaction(async (client) => {
      if (!(await this.#table.claim(client, eventId, group, source))) return "duplicate";
      await client.query("SAVEPOINT process_once");
      await effect(client);
      // COMMIT reports no error in a transaction that has ended or failed, but this statement does.
      await client.query("RELEASE SAVEPOINT process_once").catch((cause) => {
        throw new Error("the effect ended the transaction, or caught the error of a statement", { cause });
      });
      return "done";
    });
  }

  /** @param {number} windowMs @param {{ group?: string }} options */
  async forget(windowMs, options = {}) {
    // A name in place of the options would delete the IDs of every group.
    if (typeof options === "string") throw new TypeError("name the group as { group }");
    const group = options?.group;
    if (group !== undefined && !group) throw new TypeError("the name of the group is empty");
    if (!(windowMs >= 0)) throw new TypeError("the window must be a number of milliseconds");
    return this.#inTransaction(async (client) => {
      if (!group && (await this.#table.hasSeveralGroups(client))) {
        const { name } = this.#table;
        this.#logger.warn(`${name} holds several consumer groups, and forget deletes the IDs of all: name the group`);
      }
      return this.#table.deleteOlder(client, windowMs, group);
    });
  }

  /** @template T @param {(client: Client) => Promise<T>} work */
  async #inTransaction(work) {
    const client = await this.#pool.connect();
    let isBroken = false;
    const markBroken = () => (isBroken = true);
    // Without a listener, a lost connection would end the process.
    client.on("error", markBroken);
    try {
      await client.query("BEGIN");
      const result = await work(client);
      await client.query("COMMIT");
      return result;
    } catch (error) {
      await client.query("ROLLBACK").catch(markBroken);
      throw error;
    } finally {
      client.off("error", markBroken);
      client.release(isBroken);
    }
  }
}

exports.ProcessedEvents = ProcessedEvents;
