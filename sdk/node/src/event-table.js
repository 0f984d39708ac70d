"use strict";

/** @import { PgClient, PgPool } from "./api.js" */
const { createHash } = require("./builtins.js").crypto;
const { runInTransaction } = require("./transaction.js");

const UTC_NOW = "(now() AT TIME ZONE 'UTC')";
const WINDOW_ID = "deduplication-window";
const DAY_MS = 86_400_000;
/** A process states its windows at least daily. Its rows outlast it for as long as its last IDs are needed. */
const WINDOW_GRACE_MS = 2 * DAY_MS;
const UNKNOWN_WINDOW_LAPSE_MS = 30 * DAY_MS;
const MAX_HASHES = 128;
/** @type {Map<string, string>} */
const hashes = new Map();

/**
 * The event's ID is inserted before the effect, so a second worker with the same event waits for the first one.
 *
 * Each event gets a second row, whose consumer_group names the group and the source. An ID without any such
 * row was stored without a source, and counts for every source.
 *
 * A group's processes may read different topics, with different windows. So each topic has a reserved row, whose time
 * is that of the oldest ID that it needs. Its consumer_group names the group, the second when the row lapses, and the
 * topic. All SDKs use these rows in the same way.
 */
class EventTable {
  constructor(table = "processed_events") {
    if (!/^[a-z_]\w*(\.[a-z_]\w*)?$/i.test(table)) throw new TypeError(`"${table}" is not the name of a table`);
    this.name = table;
    this.schema = `CREATE TABLE IF NOT EXISTS ${table} (
      event_id varchar(500) NOT NULL,
      consumer_group varchar(200) NOT NULL,
      processed_at timestamp NOT NULL,
      PRIMARY KEY (event_id, consumer_group)
    )`;
  }

  /** Looks first, because even IF NOT EXISTS needs the right to create tables. @param {PgPool} pool */
  async createIfMissing(pool) {
    if (await this.#exists(pool)) return;
    try {
      await runInTransaction(pool, async (transaction) => {
        await transaction.client.query(this.schema);
        await transaction.commit();
      });
    } catch (error) {
      // Of two processes that create it at once, one fails.
      if (!(await this.#exists(pool))) throw error;
    }
  }

  /** @param {PgPool} pool */
  #exists(pool) {
    return runInTransaction(pool, async ({ client }) => {
      const { rowCount } = await client.query("SELECT WHERE to_regclass($1) IS NOT NULL", [this.name]);
      return Boolean(rowCount);
    });
  }

  /** Whether the table has IDs, but none of this group. @param {PgPool} pool @param {string} group */
  async hasOnlyOtherGroups(pool, group) {
    if (!(await this.#exists(pool))) return false;
    const query = `SELECT WHERE EXISTS (SELECT FROM ${this.name} WHERE event_id <> $2)
      AND NOT EXISTS (SELECT FROM ${this.name} WHERE consumer_group = $1)`;
    const { rowCount } = await runInTransaction(pool, ({ client }) => client.query(query, [group, WINDOW_ID]));
    return Boolean(rowCount);
  }

  /**
   * Stores the event, and returns whether it is new. If it isn't, the transaction must be rolled back.
   * @param {PgClient} client @param {string} eventId @param {string} group @param {string} source
   */
  async claim(client, eventId, group, source) {
    const sourceGroup = buildSourcePrefix(group) + hash(source);
    const insert = `INSERT INTO ${this.name} (event_id, consumer_group, processed_at)
      VALUES ($1, $2, ${UTC_NOW}), ($1, $3, ${UTC_NOW}) ON CONFLICT DO NOTHING RETURNING consumer_group AS name`;
    const { rows } = await client.query(insert, [eventId, sourceGroup, group]);
    if (!rows.some((row) => row.name === sourceGroup)) return false;
    return rows.length === 2 || this.#hasOtherSource(client, eventId, group, sourceGroup);
  }

  /** @param {PgClient} client @param {string} eventId @param {string} group @param {string} sourceGroup */
  async #hasOtherSource(client, eventId, group, sourceGroup) {
    const query = `SELECT FROM ${this.name} WHERE event_id = $1 AND consumer_group <> $2 AND consumer_group LIKE $3`;
    const { rowCount } = await client.query(query, [eventId, sourceGroup, `${buildSourcePrefix(group)}%`]);
    return Boolean(rowCount);
  }

  /**
   * Replaces the rows of these topics, and deletes lapsed ones. A topic whose window is 0 needs all IDs.
   * @param {PgClient} client @param {Map<string, number>} windowsMs @param {string} group
   */
  async stateWindows(client, windowsMs, group) {
    const now = Date.now();
    const prefix = buildWindowPrefix(group);
    const deletion = `DELETE FROM ${this.name} WHERE event_id = $1 AND consumer_group LIKE $2`;
    const insert = `INSERT INTO ${this.name} (event_id, consumer_group, processed_at)
      VALUES ($1, $2, ${UTC_NOW} - $3 * interval '1 millisecond') ON CONFLICT DO NOTHING`;
    await client.query(`${deletion} AND consumer_group < $3`, [WINDOW_ID, `${prefix}%`, prefix + formatSecond(now)]);
    for (const topic of [...windowsMs.keys()].sort()) {
      const windowMs = windowsMs.get(topic);
      const lapsesAt = now + (windowMs ? windowMs + WINDOW_GRACE_MS : UNKNOWN_WINDOW_LAPSE_MS);
      await client.query(deletion, [WINDOW_ID, `${prefix}%:${hash(topic)}`]);
      await client.query(insert, [WINDOW_ID, `${prefix}${formatSecond(lapsesAt)}:${hash(topic)}`, windowMs || now]);
    }
  }

  /** Deletes the group's IDs that none of its topics needs. @param {PgClient} client @param {string} group */
  async deleteUnneeded(client, group) {
    const deletion = `DELETE FROM ${this.name}
      WHERE processed_at < (SELECT min(processed_at) FROM ${this.name} WHERE event_id = $1 AND consumer_group LIKE $2)
      AND (consumer_group = $3 OR consumer_group LIKE $4)`;
    const names = [WINDOW_ID, `${buildWindowPrefix(group)}%`, group, `${buildSourcePrefix(group)}%`];
    const { rowCount } = await client.query(deletion, names);
    return rowCount ?? 0;
  }
}

/** @param {string} group */
function buildSourcePrefix(group) {
  return `source:${hash(group)}:`;
}

/** @param {string} group */
function buildWindowPrefix(group) {
  return `window:${hash(group)}:`;
}

/** Its fixed width lets the database compare it as text. @param {number} timeMs */
function formatSecond(timeMs) {
  return String(Math.floor(timeMs / 1000)).padStart(12, "0");
}

/** @param {string} text */
function hash(text) {
  const digest = hashes.get(text) ?? createHash("sha256").update(text).digest("hex").slice(0, 32);
  if (hashes.size < MAX_HASHES) hashes.set(text, digest);
  return digest;
}

exports.EventTable = EventTable;
