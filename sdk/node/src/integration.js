"use strict";

/** @import * as api from "./api.js" */
/** @import { ConsumerGroups } from "./consumer-groups.js" */
const { createAxios, requireRecentAxios } = require("./axios.js");
const { Consumer } = require("./consumer.js");
const { NoSettingsError, describe } = require("./errors.js");
const { createCaller, createLiveFetch } = require("./fetch.js");
const { Gate } = require("./gate.js");
const { checkGlobalOptions, createGlobalAxios } = require("./global-axios.js");
const { MessageCounts } = require("./message-counts.js");
const { buildBlankSettings } = require("./settings.js");
const { createPlainAxios, createSignedAxios } = require("./signed-axios.js");
const { createPlainFetch, createSignedFetch } = require("./signed-fetch.js");
const { waitAtMost } = require("./timing.js");

const MAX_RESOLVED_ATTEMPTS = 10_000;
const MAX_REPORTED_CONTRACTS = 50;
const MAX_CONTRACT_NAME_LENGTH = 100;
const START_WAIT_MS = 2_000;

/** @typedef {{ release: number, reason: string }} Refusal */

/** One integration: its current settings, and the state of its contracts. */
class Integration {
  #logger;
  #groups;
  #appliedAt = new Date();
  /** @type {api.Settings | undefined} */
  #settings;
  /** @type {Refusal | undefined} */
  #refusal;
  /** @type {Map<string, Gate>} */
  #gates = new Map();
  /** @type {Map<string, api.Settings>} for each contract that has been called without settings */
  #blankSettings = new Map();
  #unknownContracts = new Set();
  /** The contracts that this process has ever had settings for. */
  #knownContracts = new Set();
  /** @type {Set<api.Listener>} */
  #listeners = new Set();
  /** @type {string | undefined} */
  problem;
  /** @type {Promise<unknown> | undefined} the first request for settings, if nobody has awaited it */
  starting;
  /** @type {{ attempt: number, group: string }[]} */
  resolvedAttempts = [];
  messageCounts = new MessageCounts(
    (message) => this.warn(message),
    () => this.reportSoon(),
  );

  /** @param {string} name @param {api.Mode} mode @param {ConsumerGroups} groups @param {api.Logger} logger */
  constructor(name, mode, groups, logger = console, reportSoon = () => {}) {
    this.name = name;
    this.mode = mode;
    this.#groups = groups;
    this.#logger = logger;
    this.reportSoon = reportSoon;
  }

  get settings() {
    if (this.#settings) return this.#settings;
    throw new NoSettingsError(`${this.name} has no settings: ${this.problem ?? "none were received yet"}`);
  }

  get hasSettings() {
    return this.#settings !== undefined;
  }

  get refused() {
    return this.#refusal?.reason;
  }

  /** @param {string} contract @param {api.HttpOptions} options @returns {api.LiveFetch} */
  http(contract, options = {}) {
    const gate = this.#getGate(contract);
    if (options.credentials) {
      const liveFetch = createLiveFetch(this, gate, options);
      return (input, init) => liveFetch(input, { ...init, stream: true });
    }
    if (this.mode === "off") return createPlainFetch(options);
    return createSignedFetch(this, contract, createCaller(this, gate, options), options);
  }

  /** @param {any} axios @param {string} contract @param {api.AxiosOptions} options */
  axios(axios, contract, options = {}) {
    if (!options.global) return this.#createAxios(axios, contract, options);
    checkGlobalOptions(options);
    const isIdle = this.mode === "off" && !options.credentials && !options.dispatcher && !options.fetch;
    return isIdle ? axios : createGlobalAxios(axios, this.#createAxios(axios, contract, options));
  }

  /** An aborted call goes on, to fail in its client's own way. @param {AbortSignal | null} [signal] */
  async waitForStart(signal) {
    if (this.starting) await waitAtMost(this.starting, START_WAIT_MS, signal).catch(() => {});
  }

  /** @param {any} axios @param {string} contract @param {api.AxiosOptions} options */
  #createAxios(axios, contract, options) {
    const gate = this.#getGate(contract);
    const needsOwnAdapter = options.credentials || options.dispatcher || options.fetch;
    if (this.mode === "off" && !needsOwnAdapter) return createPlainAxios(axios, options);
    requireRecentAxios(axios);
    if (needsOwnAdapter) return createAxios(axios, (httpOptions) => createLiveFetch(this, gate, httpOptions), options);
    return createSignedAxios(axios, this, contract, createCaller(this, gate, options), options);
  }

  listUnservedGates() {
    return [...this.#gates.values()].filter((gate) => gate.unserved.hasCalls);
  }

  listUsedContracts() {
    return [...this.#gates.keys()];
  }

  /** @param {string} name */
  contract(name) {
    return /** @type {api.Contract} */ (this.settingsFor(name).contracts.get(name));
  }

  /** Returns the settings that apply to a contract's calls. @param {string} contract */
  settingsFor(contract) {
    if (this.mode === "signed" && this.#settings) {
      if (this.#settings.contracts.has(contract)) return this.#settings;
      if (!this.#unknownContracts.has(contract)) this.warn(`no contract "${contract}", so its calls pass unchanged`);
      this.#unknownContracts.add(contract);
    }
    const blankSettings = this.#blankSettings.get(contract) ?? buildBlankSettings(this.name, contract);
    this.#blankSettings.set(contract, blankSettings);
    return blankSettings;
  }

  /** @param {string} name */
  topic(name) {
    const { topics } = this.settings;
    const topic = topics.get(name);
    if (topic) return topic;
    throw new NoSettingsError(
      `${this.name} has no topic "${name}"; it has: ${[...topics.keys()].join(", ") || "none"}`,
    );
  }

  /** Returns a topic's settings, if any apply. @param {string} name */
  findTopic(name) {
    return this.mode === "off" ? undefined : this.#settings?.topics.get(name);
  }

  /**
   * @param {string} group @param {readonly (string | api.Subscription)[]} topics
   * @param {api.ConsumerOptions} options @returns {api.Consumer}
   */
  consumer(group, topics, options = {}) {
    return new Consumer(this, this.#groups, group, topics, options);
  }

  /** @param {string} contract */
  breakerState(contract) {
    return this.#getGate(contract).breaker.state(performance.now());
  }

  /** @param {string} contract */
  counters(contract) {
    return this.#getGate(contract).counters;
  }

  /** @param {api.Listener} listener */
  onChange(listener) {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** @param {unknown} attempt @param {string} group */
  resolveForGroup(attempt, group) {
    if (!/^\d{1,15}$/.test(String(attempt)) || this.resolvedAttempts.length >= MAX_RESOLVED_ATTEMPTS) return;
    this.resolvedAttempts.push({ attempt: Number(String(attempt)), group });
    this.reportSoon();
  }

  /** @param {api.Settings} settings */
  apply(settings) {
    const previous = this.#settings;
    this.#settings = settings;
    for (const name of settings.contracts.keys()) this.#knownContracts.add(name);
    this.#appliedAt = new Date();
    for (const gate of this.#gates.values()) this.#configure(gate);
    this.reportSoon();
    for (const listener of [...this.#listeners]) {
      const notify = async () => listener(previous, settings);
      notify().catch((error) => this.warn(`a listener failed: ${describe(error)}`));
    }
  }

  /** @param {Refusal | undefined} refusal */
  setRefusal(refusal) {
    if (refusal?.release !== this.#refusal?.release) this.reportSoon();
    this.#refusal = refusal;
  }

  /** @param {string} message */
  warn(message) {
    this.#logger.warn(`integration-registry: ${this.name}: ${message}`);
  }

  /** Returns this integration's part of an instance report. */
  report(isLast = false) {
    const releaseSettings = this.#settings?.release ? this.#settings : undefined;
    const gates = [...this.#gates.values()].filter((gate) => this.#settings?.contracts.has(gate.name));
    const countedGates = [...gates, ...this.#listLostGates()].slice(0, MAX_REPORTED_CONTRACTS);
    const sharingGates = gates.filter((gate) => gate.hasSharedLimits);
    const shares = sharingGates.map((gate) => [gate.name, { ...gate.reportShare(), is_last: isLast }]);
    const ownUrls = gates
      .map(({ name, ownUrl }) => [name, ownUrl.report(this.#settings?.contracts.get(name)?.endpoint)])
      .filter(([, ownUrl]) => ownUrl);
    const messages = this.messageCounts.report();
    return {
      release: releaseSettings?.release ?? null,
      content_hash: releaseSettings?.contentHash ?? null,
      applied_at: releaseSettings ? this.#appliedAt : null,
      refused: this.#refusal ?? null,
      breakers: Object.fromEntries(gates.map((gate) => [gate.name, gate.reportBreaker()])),
      counters: Object.fromEntries(countedGates.map((gate) => [gate.name, gate.served.report(isLast)])),
      ...(ownUrls.length > 0 && { own_urls: Object.fromEntries(ownUrls) }),
      ...(messages.length > 0 && { messages }),
      ...(shares.length > 0 && { shares: Object.fromEntries(shares) }),
    };
  }

  /** Returns the called contracts that the settings lack, unless the registry would refuse their names. */
  #listLostGates() {
    const calledGates = [...this.#gates.values()].filter(({ name, served }) => name && served.hasCalls);
    const lostGates = calledGates.filter(({ name }) => !this.#settings?.contracts.has(name));
    return lostGates.filter(({ name }) => name.length <= MAX_CONTRACT_NAME_LENGTH);
  }

  /** Uses the shares that the registry returned for this integration's contracts. @param {any} answers */
  acceptShares(answers) {
    for (const [name, gate] of this.#gates) gate.share.accept(answers?.[name], performance.now());
  }

  /** @param {string} contract */
  #getGate(contract) {
    let gate = this.#gates.get(contract);
    if (!gate) {
      gate = new Gate(contract, this.reportSoon, (message) => this.warn(message));
      this.#configure(gate);
      this.#gates.set(contract, gate);
    }
    return gate;
  }

  /** @param {Gate} gate */
  #configure(gate) {
    gate.hasHadSettings = this.#knownContracts.has(gate.name);
    if (this.mode !== "off") gate.configure(this.#settings?.contracts.get(gate.name));
  }
}

exports.START_WAIT_MS = START_WAIT_MS;
exports.Integration = Integration;
