"use strict";

/** @import { RegistryOptions } from "./api.js" */
/** @import { Integration } from "./integration.js" */
/** @import { Remote } from "./remote.js" */
/** @import { StoredRelease } from "./store.js" */
/** @import { SignedRelease, VerifiedRelease } from "./verification.js" */
const { describe } = require("./errors.js");
const { OverrideWatch } = require("./override-end.js");
const { StatusError, getRequestedWaitMs } = require("./remote.js");
const { Schedule } = require("./schedule.js");
const store = require("./store.js");
const { Backoff, pickBetween } = require("./timing.js");
const { RefusedRelease, requireSuccessor, verifyRelease } = require("./verification.js");

const POLL_MS = 30_000;
const MIN_GAP_MS = 500;
// All instances receive a hint at the same moment.
const HINT_SPREAD_MS = 100;

/** Keeps the settings of one integration up to date. */
class Follower {
  #remote;
  #options;
  /** @type {Map<string, string | undefined>} */
  #keys;
  #backoff = new Backoff();
  /** @type {VerifiedRelease | undefined} */
  #current;
  /** @type {StoredRelease | undefined} */
  #inUse;
  #savedFingerprint = "";
  #cacheAwaitsToken = false;
  #isConfirmed = false;
  #isRetired = false;
  #loaded;
  /** @type {PromiseWithResolvers<void>} resolved when the registry has been asked once */
  #ready = Promise.withResolvers();
  /** The registry only accepts reports about integrations that it serves to the token. */
  isServed = false;
  /** Whether the registry has ever said that it has no release, as for a draft. */
  wasMissing = false;

  /**
   * @param {Integration} integration @param {Remote} remote
   * @param {RegistryOptions & { instance: string, clock: () => number }} options
   */
  constructor(integration, remote, options) {
    this.integration = integration;
    this.#remote = remote;
    this.#options = options;
    this.#keys = new Map(Object.entries(options.publicKeys ?? {}));
    this.#loaded = this.#load(options.bootstrapDir).then(() => this.#loadCache());
    this.schedule = new Schedule(() => this.#poll(), options.clock);
    this.override = new OverrideWatch(integration, options.clock, () => this.schedule.runWithin(0));
  }

  /** @param {number} ms */
  async waitForSettings(ms) {
    await this.#loaded;
    let timer;
    await Promise.race([this.#ready.promise, new Promise((resolve) => (timer = setTimeout(resolve, ms)))]);
    clearTimeout(timer);
  }

  /** Asks for the settings soon, unless this ETag is in use. @param {string} [etag] */
  hint(etag) {
    if (!etag || etag !== this.#current?.etag) this.schedule.runWithin(pickBetween(0, HINT_SPREAD_MS));
  }

  async #poll() {
    await this.#loaded;
    this.schedule.pause(MIN_GAP_MS);
    try {
      if (this.#cacheAwaitsToken) await this.#remote.token.value().then(() => this.#loadCache());
      const { name } = this.integration;
      const { signedRelease, clockOffsetMs, isRetired } = await this.#remote.fetchRelease(name, this.#current?.etag);
      this.isServed = true;
      if (isRetired && !this.#isRetired) {
        this.#isRetired = true;
        this.integration.warn("the integration is retired, so stop using it. Its last settings still apply");
      }
      if (signedRelease) await this.#receive(signedRelease, clockOffsetMs);
      else if (this.#savedFingerprint !== this.#remote.token.fingerprint) await this.#save(clockOffsetMs);
      this.override.confirm(clockOffsetMs);
      if (!this.#isConfirmed) this.integration.reportSoon();
      this.#isConfirmed = true;
      this.integration.problem = undefined;
      this.integration.setRefusal(undefined);
      this.#backoff.reset();
      this.schedule.runWithin(POLL_MS * pickBetween(0.8, 1.2));
    } catch (error) {
      if (!this.#remote.isClosed) this.#fail(error);
    }
    this.#ready.resolve();
  }

  /** @param {unknown} error */
  #fail(error) {
    const reason = describe(error).slice(0, 500);
    if (reason !== this.integration.problem) {
      const inUse = this.#current ? `; they are those of ${this.#current.settings.environment}` : "";
      this.integration.warn(`the settings can't be updated: ${reason}${inUse}`);
    }
    this.integration.problem = reason;
    this.override.noteCutOff();
    if (error instanceof StatusError && error.status === 404 && !this.wasMissing) {
      this.wasMissing = true;
      this.integration.reportSoon();
    }
    if (error instanceof RefusedRelease && error.release)
      this.integration.setRefusal({ release: error.release, reason });
    const waitMs = this.#backoff.next(getRequestedWaitMs(error));
    if (getRequestedWaitMs(error)) this.schedule.pause(waitMs);
    this.schedule.runWithin(waitMs);
  }

  /** @param {SignedRelease} signedRelease @param {number | undefined} clockOffsetMs */
  async #receive(signedRelease, clockOffsetMs) {
    const { publicKeys } = this.#options;
    let key = this.#keys.get(signedRelease.keyId);
    if (!key && !publicKeys && signedRelease.keyId) key = await this.#remote.fetchPublicKey(signedRelease.keyId);
    this.#apply(signedRelease, key);
    this.#keys.set(signedRelease.keyId, key);
    await this.#save(clockOffsetMs);
  }

  /** @param {number | undefined} clockOffsetMs */
  async #save(clockOffsetMs) {
    const { cacheDir } = this.#options;
    if (!cacheDir || !this.#inUse) return;
    const { origin, token } = this.#remote;
    this.#savedFingerprint = token.fingerprint;
    const release = { ...this.#inUse, origin, clockOffsetMs };
    await store.save(cacheDir, this.integration.name, token.fingerprint, release).catch((error) => {
      this.integration.warn(`the settings can't be saved: ${describe(error)}`);
    });
  }

  /** A token from a function is only known at the first request. */
  async #loadCache() {
    const { fingerprint } = this.#remote.token;
    this.#cacheAwaitsToken = !fingerprint;
    if (fingerprint) await this.#load(this.#options.cacheDir, fingerprint);
  }

  /** @param {string | undefined} folder @param {string} [fingerprint] the token's, if the folder is a cache */
  async #load(folder, fingerprint) {
    if (!folder) return;
    const { name } = this.integration;
    try {
      const stored = await store.load(folder, name, fingerprint);
      if (!stored) return;
      const newest = fingerprint ? await store.findNewest(folder, name, stored) : stored;
      try {
        this.#applyStored(newest);
      } catch {
        this.#applyStored(stored);
      }
      // A bootstrap file doesn't follow releases, so its override may have been ended long before its time.
      if (!fingerprint) this.override.setAside();
    } catch (error) {
      this.integration.warn(`the settings in ${folder} are not used: ${describe(error)}`);
    }
  }

  /** @param {StoredRelease} stored */
  #applyStored(stored) {
    this.#apply(stored, this.#options.publicKeys ? this.#keys.get(stored.keyId) : stored.key);
    this.override.resume();
    this.override.noteCutOff(stored.clockOffsetMs);
  }

  /** @param {SignedRelease} signedRelease @param {string | undefined} key */
  #apply(signedRelease, key) {
    const { instance } = this.#options;
    const { name } = this.integration;
    const next = verifyRelease(signedRelease, { key, integration: name, instance });
    if (this.#current) requireSuccessor(next, this.#current, this.#isConfirmed);
    if (next.etag !== this.#current?.etag) {
      this.override.watch(next);
      this.integration.apply(next.settings);
    }
    this.#current = next;
    this.#inUse = { ...signedRelease, key, etag: next.etag };
  }
}

exports.Follower = Follower;
