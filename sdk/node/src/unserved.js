/** @import { Integration } from "./integration.js" */
/** @import { Tally } from "./tally.js" */

const MAX_PAIRS = 50;
const REPORTABLE_NAME = /^[^\p{Cc}\p{Cs}]{0,100}$/u;

/** Reports the calls that had no settings. A pair of names keeps its place once it has been reported. */
class UnservedCalls {
  /** @type {Set<Tally>} */
  #admitted = new Set();
  #hasWarned = false;

  /** @param {Integration[]} integrations @param {boolean} isLast */
  report(integrations, isLast) {
    const reports = [];
    for (const integration of integrations) {
      const gates = integration.listUnservedGates().filter((gate) => this.#admit(integration, gate));
      const counters = gates.map(({ name, unserved }) => [name ?? "", unserved.report(isLast)]);
      if (counters.length) reports.push([integration.name, Object.fromEntries(counters)]);
    }
    return reports.length ? Object.fromEntries(reports) : undefined;
  }

  /** @param {Integration} integration @param {{ name?: string, unserved: Tally }} gate */
  #admit(integration, { name, unserved }) {
    const fits = this.#admitted.size < MAX_PAIRS && REPORTABLE_NAME.test(name ?? "");
    if (fits) this.#admitted.add(unserved);
    if (this.#admitted.has(unserved)) return true;
    if (!this.#hasWarned) {
      const limit = `${MAX_PAIRS} names of up to 100 printable characters`;
      integration.warn(`some calls without settings are not reported: the limit is ${limit}`);
    }
    this.#hasWarned = true;
    return false;
  }
}

exports.UnservedCalls = UnservedCalls;
