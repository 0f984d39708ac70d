/** @import { PoolClient } from "./api.js" */

const UTC_NOW = "(now() AT TIME ZONE 'UTC')";

/**
 * The event's ID is inserted before the effect, so a second worker with the same event waits for the first one.
 * @template {PoolClient} Client
 */
export class ProcessedEvents {
  #pool;
  #table;

  /** @param {{ connect(): Promise<Client> }} pool */
  constructor(pool, { table = "processed_events" } = {}) {
    if (!/^[a-z_]\w*(\.[a-z_]\w*)?$/i.test(table)) throw new TypeError(`"${table}" is not the name of a table`);
    this.#pool = pool;
    this.#table = table;
    this.schema = `CREATE TABLE IF NOT EXISTS ${table} (
      event_id varchar(500) NOT NULL,
      consumer_group varchar(200) NOT NULL,
      processed_at timestamp NOT NULL,
      PRIMARY KEY (event_id, consumer_group)
    )`;
  }

  /** @param {string} eventId @param {string} group @param {(client: Client) => unknown} effect */
  async processOnce(eventId, group, effect) {
    if (!eventId || !group) throw new TypeError("an event needs an ID, and a consumer needs a group");
    const insert = `INSERT INTO ${this.#table} (event_id, consumer_group, processed_at) VALUES ($1, $2, ${UTC_NOW})`;
    return this.#inTransaction(async (client) => {
      const { rowCount } = await client.query(`${insert} ON CONFLICT DO NOTHING`, [eventId, group]);
      if (!rowCount) return "duplicate";
      await client.query("SAVEPOINT process_once");
      await effect(client);
      // COMMIT reports no error in a transaction that has ended or failed, but this statement does.
      await client.query("RELEASE SAVEPOINT process_once").catch((cause) => {
        throw new Error("the effect ended the transaction, or caught the error of a statement", { cause });
      });
      return "done";
    });
  }

  /** @param {number} windowMs */
  async forget(windowMs) {
    if (!(windowMs >= 0)) throw new TypeError("the window must be a number of milliseconds");
    const statement = `DELETE FROM ${this.#table} WHERE processed_at < ${UTC_NOW} - $1 * interval '1 millisecond'`;
    return this.#inTransaction(async (client) => (await client.query(statement, [windowMs])).rowCount ?? 0);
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
