"use strict";

const MAX_ENTRIES = 200;
const COUNT_NAMES = /** @type {const} */ ({
  done: "processed",
  duplicate: "duplicates",
  retry: "retried",
  dead_letter: "dead",
});

/** An integration's messages since the process started, by topic and group. */
class MessageCounts {
  #warn;
  #hasWarned = false;
  #entries = new Map();

  /** @param {(message: string) => void} warn */
  constructor(warn) {
    this.#warn = warn;
  }

  /** @param {string} topic @param {string} group @param {keyof typeof COUNT_NAMES} action */
  count(topic, group, action) {
    const key = `${topic}\n${group}`;
    const entry = this.#entries.get(key) ?? { topic, group, processed: 0, duplicates: 0, retried: 0, dead: 0 };
    entry[COUNT_NAMES[action]]++;
    this.#entries.set(key, entry);
  }

  report() {
    if (this.#entries.size > MAX_ENTRIES && !this.#hasWarned) {
      this.#hasWarned = true;
      this.#warn(`messages are only reported for ${MAX_ENTRIES} pairs of topic and group`);
    }
    return [...this.#entries.values()].slice(0, MAX_ENTRIES);
  }
}

exports.MessageCounts = MessageCounts;
