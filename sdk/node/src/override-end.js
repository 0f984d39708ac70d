"use strict";

/** Ends an override on time in an instance that can't read its settings. */
/** @import { Integration } from "./integration.js" */
/** @import { VerifiedRelease } from "./verification.js" */
const { Schedule } = require("./schedule.js");

// A timer can't wait for much longer than three weeks.
const LONGEST_WAIT_MS = 86_400_000;

class OverrideWatch {
  #integration;
  #clock;
  #askRegistry;
  /** @type {VerifiedRelease | undefined} */
  #release;
  #endsAt = Infinity;
  #isCutOff = true;
  #hasEnded = false;

  /** @param {Integration} integration @param {() => number} clock @param {() => void} askRegistry */
  constructor(integration, clock, askRegistry) {
    this.#integration = integration;
    this.#clock = clock;
    this.#askRegistry = askRegistry;
    this.schedule = new Schedule(async () => this.#check(), clock);
  }

  /** @param {VerifiedRelease} release the one that has just been applied */
  watch(release) {
    this.#release = release;
    this.#endsAt = Infinity;
    this.#hasEnded = false;
  }

  /** Uses the signed values until the registry or the cache has the same release. */
  setAside() {
    if (!this.#release?.overrideEnd || this.#hasEnded) return;
    this.#hasEnded = true;
    const { settings, overrideEnd } = this.#release;
    this.#integration.apply({ ...settings, contracts: new Map([...settings.contracts, ...overrideEnd.contracts]) });
  }

  resume() {
    if (this.#hasEnded && this.#release) this.#integration.apply(this.#release.settings);
    this.#hasEnded = false;
  }

  /** The registry serves the release, so its override applies. @param {number | undefined} clockOffsetMs */
  confirm(clockOffsetMs) {
    this.resume();
    this.#isCutOff = false;
    this.#estimateEnd(clockOffsetMs);
    if (this.#clock() < this.#endsAt) this.#check();
  }

  /** @param {number} [clockOffsetMs] that of a stored release */
  noteCutOff(clockOffsetMs) {
    this.#isCutOff = true;
    this.#estimateEnd(clockOffsetMs);
    this.#check();
  }

  /** Without news of the registry's clock, an earlier estimate stays. @param {number | undefined} clockOffsetMs */
  #estimateEnd(clockOffsetMs) {
    const end = this.#release?.overrideEnd;
    if (!end || (clockOffsetMs === undefined && this.#endsAt < Infinity)) return;
    // However wrong this machine's clock is, the release has already been published.
    const registryNow = Math.max(Date.now() + (clockOffsetMs ?? 0), end.publishedAt);
    this.#endsAt = this.#clock() + end.expiresAt - registryNow;
  }

  #check() {
    if (!this.#release?.overrideEnd || this.#hasEnded) return;
    const remainingMs = this.#endsAt - this.#clock();
    if (remainingMs > 0) return this.schedule.runWithin(Math.min(remainingMs, LONGEST_WAIT_MS));
    // Only a request shows whether the registry is still there.
    if (!this.#isCutOff) return this.#askRegistry();
    this.#integration.warn("the override has expired, and ends without word from the registry");
    this.setAside();
  }
}

exports.OverrideWatch = OverrideWatch;
