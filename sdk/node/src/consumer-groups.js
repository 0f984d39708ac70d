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

  /** Returns 0 if the window of any topic is unknown. @param {string} table @param {string} group */
  async findLongestWindowMs(table, group) {
    let longestMs = 0;
    for (const { integration, topic } of this.#subscriptions.get(`${table} ${group}`)?.values() ?? []) {
      await integration.waitForStart();
      const windowMs = integration.findTopic(topic)?.deduplicationWindowMs;
      if (!windowMs) return 0;
      longestMs = Math.max(longestMs, windowMs);
    }
    return longestMs;
  }
}

exports.ConsumerGroups = ConsumerGroups;
