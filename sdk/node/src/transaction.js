"use strict";

/** @import { PgClient, PgPool } from "./api.js" */

// Both times are only equal in a transaction's first request. Inside an open transaction, BEGIN changes nothing.
const BEGIN = "BEGIN; SELECT txid_current()::text AS id WHERE now() = statement_timestamp()";
// Connection, read-only, sign-in, conflict, resources, lock, shutdown and disk.
const UNAVAILABLE_STATE = /^(08|25006|28|40|53|55P03|57|58)/;
/** @type {WeakSet<object>} */
const busyClients = new WeakSet();

/** The outermost transaction of a client. Its ID tells whether other code has ended it, and how. */
class Transaction {
  #id = "";
  #isOpen = false;
  /** Whether the client is known to be outside any transaction. */
  isIdle = false;

  /** @param {PgClient} client */
  constructor(client) {
    this.client = client;
  }

  async begin() {
    const [, { rows }] = /** @type {any} */ (await this.client.query(BEGIN));
    if (!rows.length) throw new Error("a transaction is already open, so the consumer can't commit its own");
    this.#id = rows[0].id;
    this.#isOpen = true;
  }

  /** COMMIT reports no error in a transaction that has ended or failed. */
  async requireIntact() {
    const { rowCount } = await this.client.query("SELECT WHERE txid_current() = $1", [this.#id]).catch((cause) => {
      throw new Error("the handler returned, but its transaction has failed", { cause });
    });
    if (!rowCount) throw new Error("the handler ended the transaction");
  }

  async commit() {
    const { command } = await this.client.query("COMMIT");
    this.#isOpen = false;
    this.isIdle = true;
    if (command !== "COMMIT") throw new Error("a statement that the handler didn't await has failed");
  }

  /** Never throws, because that would hide the error that led here. */
  async rollBack() {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    try {
      await this.client.query("ROLLBACK");
      this.isIdle = true;
    } catch {
      this.isIdle = false;
    }
  }

  /** @returns {Promise<"committed" | "aborted" | "unknown">} */
  async readStatus() {
    if (!this.isIdle) return "unknown";
    try {
      const { rows } = await this.client.query("SELECT txid_status($1) AS status", [this.#id]);
      return rows[0].status;
    } catch {
      return "unknown";
    }
  }
}

/**
 * Rolls back whatever the work doesn't commit.
 * @template T @param {PgPool | PgClient} database @param {(transaction: Transaction) => Promise<T>} work
 */
async function runInTransaction(database, work) {
  const { client, release } = await borrowClient(database);
  const transaction = new Transaction(client);
  // Without a listener, a lost connection would end the process. The next query reports the loss.
  const ignoreError = () => {};
  client.on("error", ignoreError);
  let hasOutage = false;
  try {
    await transaction.begin();
    return await work(transaction);
  } catch (error) {
    // After a failover, this connection may lead to the old primary, which stays read-only.
    hasOutage = isOutage(error);
    throw error;
  } finally {
    await transaction.rollBack();
    client.off("error", ignoreError);
    release(hasOutage || !transaction.isIdle);
  }
}

/**
 * Anything else with a method `query` might send each statement through another connection.
 * @param {any} database @returns {Promise<{ client: PgClient, release: (isBroken: boolean) => void }>}
 */
async function borrowClient(database) {
  if (typeof database?.totalCount === "number") {
    const client = await database.connect();
    return { client, release: (isBroken) => client.release(isBroken) };
  }
  if (!database?.escapeIdentifier) throw new TypeError("the database must be a pool or a client of the package pg");
  if (busyClients.has(database)) throw new Error("this client is in another message's transaction: pass a pool");
  busyClients.add(database);
  return { client: database, release: () => busyClients.delete(database) };
}

/** The errors that pg makes by itself have neither a class nor a code. @param {any} error */
function isOutage(error) {
  if (error?.severity) return UNAVAILABLE_STATE.test(error.code);
  if (error?.syscall || error?.errors?.[0]?.syscall) return true;
  return error?.name === "Error" && /connect|timeout|not queryable/i.test(error.message);
}

exports.Transaction = Transaction;
exports.isOutage = isOutage;
exports.runInTransaction = runInTransaction;
