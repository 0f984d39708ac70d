"use strict";

/** @import { Logger, PoolClient } from "./api.js" */
const { createHash } = require("./builtins.js").crypto;

const UTC_NOW = "(now() AT TIME ZONE 'UTC')";
const ANY_SOURCE_ROW = `source:${"_".repeat(32)}:${"_".repeat(32)}`;

/**
 * The event's ID is inserted before the effect, so a second worker with the same event waits for the first one.
 *
 * An event with a source gets a second row, whose consumer_group names the group and the source. An ID without any such
 * row was stored without a source, and counts for every source. All SDKs use these rows in the same way.
 * @template {PoolClient} Client
 */
class ProcessedEvents {
  #pool;
  #table;
  #logger;

  /** @param {{ connect(): Promise<Client> }} pool @param {{ table?: string, logger?: Logger }} options */
  constructor(pool, { table = "processed_events", logger = console } = {}) {
    if (!/^[a-z_]\w*(\.[a-z_]\w*)?$/i.test(table)) throw new TypeError(`"${table}" is not the name of a table`);
    this.#pool = pool;
    this.#table = table;
    this.#logger = logger;
    this.schema = `CREATE TABLE IF NOT EXISTS ${table} (
      event_id varchar(500) NOT NULL,
      consumer_group varchar(200) NOT NULL,
      processed_at timestamp NOT NULL,
      PRIMARY KEY (event_id, consumer_group)
    )`;
  }

  /**
   * @param {string} eventId @param {string} group @param {(client: Client) => unknown} effect
   * @param {{ source?: string }} options
   */
  async processOnce(eventId, group, effect, { source } = {}) {
    if (!eventId || !group) throw new TypeError("an event needs an ID, and a consumer needs a group");
    return this.#inTransaction(async (client) => {
      if (!(await this.#claim(client, eventId, group, source))) return "duplicate";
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
    const statement = `DELETE FROM ${this.#table} WHERE processed_at < ${UTC_NOW} - $1 * interval '1 millisecond'`;
    const { rowCount } = await this.#inTransaction(async (client) => {
      if (group) {
        const ownRows = "(consumer_group = $2 OR consumer_group LIKE $3)";
        return client.query(`${statement} AND ${ownRows}`, [windowMs, group, `${buildSourcePrefix(group)}%`]);
      }
      await this.#warnOfSeveralGroups(client);
      return client.query(statement, [windowMs]);
    });
    return rowCount ?? 0;
  }

  /** @param {Client} client */
  async #warnOfSeveralGroups(client) {
    const groups = `SELECT DISTINCT consumer_group FROM ${this.#table} WHERE consumer_group NOT LIKE $1 LIMIT 2`;
    const { rowCount } = await client.query(groups, [ANY_SOURCE_ROW]);
    const warning = `${this.#table} holds several consumer groups, and forget deletes the IDs of all: name the group`;
    if (rowCount === 2) this.#logger.warn(warning);
  }

  /**
   * Stores the event, and returns whether it is new.
   * @param {Client} client @param {string} eventId @param {string} group @param {string | undefined} source
   */
  async #claim(client, eventId, group, source) {
    if (!source) return this.#insert(client, eventId, group);
    const prefix = buildSourcePrefix(group);
    const sourceGroup = prefix + hash(source);
    if (!(await this.#insert(client, eventId, sourceGroup))) return false;
    if (await this.#insert(client, eventId, group)) return true;
    const withdrawal = `DELETE FROM ${this.#table} WHERE event_id = $1 AND consumer_group = $2 AND NOT EXISTS
      (SELECT 1 FROM ${this.#table} WHERE event_id = $1 AND consumer_group <> $2 AND consumer_group LIKE $3)`;
    const { rowCount } = await client.query(withdrawal, [eventId, sourceGroup, `${prefix}%`]);
    return !rowCount;
  }

  /** @param {Client} client @param {string} eventId @param {string} group */
  async #insert(client, eventId, group) {
    const insert = `INSERT INTO ${this.#table} (event_id, consumer_group, processed_at) VALUES ($1, $2, ${UTC_NOW})`;
    const { rowCount } = await client.query(`${insert} ON CONFLICT DO NOTHING`, [eventId, group]);
    return Boolean(rowCount);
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

/** @param {string} group */
function buildSourcePrefix(group) {
  return `source:${hash(group)}:`;
}

/** @param {string} text */
function hash(text) {
  return createHash("sha256").update(text).digest("hex").slice(0, 32);
}

exports.ProcessedEvents = ProcessedEvents;
