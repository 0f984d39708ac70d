"use strict";

/** @import { Integration } from "./integration.js" */

/** The topics that each group reads, in all integrations of a registry. The table doesn't store an ID's topic. */
class ConsumerGroups {
  /** @type {Map<string, Map<string, { integration: Integration, topic: string }>>} */
  #subscriptions = new Map();

  /** @param {string} table @param {string} group @param {Integration} integration @param {string} topic */
  add(table, group, integration, topic) {
    const subscriptions = this.#subscriptions.get(`${table} ${group}`) ?? new Map();
    subscriptions.set(`${integration.name} ${topic}`, { integration, topic });
    this.#subscriptions.set(`${table} ${group}`, subscriptions);
  }

  /** Returns the window of each topic, which is 0 if it is unknown. @param {string} table @param {string} group */
  async listWindowsMs(table, group) {
    /** @type {Map<string, number>} */
    const windowsMs = new Map();
    for (const [name, { integration, topic }] of this.#subscriptions.get(`${table} ${group}`) ?? []) {
      await integration.waitForStart();
      windowsMs.set(name, integration.findTopic(topic)?.deduplicationWindowMs ?? 0);
    }
    return windowsMs;
  }
}

exports.ConsumerGroups = ConsumerGroups;
