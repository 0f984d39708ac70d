"use strict";

/** HTTP requests to the registry. */
/** @import { RegistryOptions } from "./api.js" */
/** @import { LastRequest } from "./exit.js" */
/** @import { SignedRelease } from "./verification.js" */
const { parseRetryAfterMs } = require("./timing.js");
const { Token } = require("./token.js");
const { SDK } = require("./version.js");

const FEATURES =
  "rollouts, operations, retry-budget, consecutive-failures, slow-calls, concurrent-calls, shared-limits, " +
  "grants, calendar-day, message-retries, graphql, graphql-codes, graphql-always";
const MAX_BODY_BYTES = 2_000_000;
const TIMEOUT_MS = 10_000;
// Proxies that compress a response change its ETag.
const HEADERS = { "user-agent": SDK, accept: "application/json", "accept-encoding": "identity" };
/** @type {Record<number, string>} */
const REASONS = {
  401: "the registry refuses the token",
  403: "this token may not read live settings",
  404: "this token can't read an integration of that name",
};

class StatusError extends Error {
  /** @param {Response} response */
  constructor(response) {
    const { status } = response;
    const fallback = status < 400 ? "redirects are not followed; check the registry's URL" : "the request failed";
    super(`${status}: ${REASONS[status] ?? fallback}`);
    this.status = status;
    this.retryAfterMs = status === 401 || status === 403 ? 300_000 : (parseRetryAfterMs(response) ?? 0);
  }
}

/** Returns how long the registry wants to be left alone after an error. @param {unknown} error */
function getRequestedWaitMs(error) {
  return error instanceof StatusError ? error.retryAfterMs : 0;
}

class Remote {
  #token;
  #dispatcher;
  #refusedToken = "";
  /** @type {Set<AbortController>} */
  #requests = new Set();
  isClosed = false;

  /** @param {RegistryOptions} options */
  constructor({ url, token, dispatcher }) {
    this.origin = String(url).trim().replace(/\/+$/, "");
    if (!/^https?:\/\/[^/@]+(\/|$)/.test(this.origin) || !URL.canParse(this.origin)) {
      throw new TypeError("the registry's URL must start with https:// or http://, and contain no user name");
    }
    this.#token = new Token(typeof token === "function" ? hideErrorDetails(token) : token);
    this.#dispatcher = /** @type {RequestInit["dispatcher"]} */ (dispatcher);
  }

  get token() {
    return this.#token;
  }

  /**
   * Returns the release in force unless the ETag is current, and how far the registry's clock is ahead of this one.
   * @param {string} integration @param {string | undefined} etag
   * @returns {Promise<{ signedRelease?: SignedRelease, clockOffsetMs?: number, isRetired: boolean }>}
   */
  fetchRelease(integration, etag) {
    return this.request(
      `settings/${integration}`,
      { headers: etag ? { "if-none-match": etag } : {} },
      async (response) => {
        const date = Date.parse(response.headers.get("date") ?? "");
        const clockOffsetMs = date ? date - Date.now() : undefined;
        const isRetired = response.headers.has("x-settings-retired");
        if (response.status === 304 && etag) return { clockOffsetMs, isRetired };
        const signedRelease = {
          body: await readJsonBytes(response),
          keyId: response.headers.get("x-settings-key-id") ?? "",
          signature: response.headers.get("x-settings-signature") ?? "",
          origin: this.origin,
        };
        return { signedRelease, clockOffsetMs, isRetired };
      },
    );
  }

  /** @param {string} id */
  async fetchPublicKey(id) {
    /** @type {{ keys: { id: string, algorithm: string, key: string }[] }} */
    const { keys } = JSON.parse(`${await this.request("keys", {}, readJsonBytes)}`);
    return keys.find((entry) => entry.id === id && entry.algorithm === "Ed25519")?.key;
  }

  /** @param {string} path @param {object} document */
  async post(path, document, hasEnded = false) {
    const init = { method: "POST", headers: this.#buildPostHeaders(hasEnded), body: JSON.stringify(document) };
    return JSON.parse(`${await this.request(path, init, readJsonBytes)}`);
  }

  /**
   * Returns the request of `post` for another thread, or nothing if it needs a dispatcher, which can't be copied.
   * @param {string} path @param {object} document @returns {LastRequest | undefined}
   */
  describePost(path, document, hasEnded = false) {
    if (this.#dispatcher) return undefined;
    const postHeaders = this.#buildPostHeaders(hasEnded);
    const headers = { ...HEADERS, ...postHeaders, authorization: `Bearer ${this.#token.current}` };
    const body = JSON.stringify(document);
    return { url: `${this.origin}/api/v1/${path}`, init: { method: "POST", headers, body, redirect: "manual" } };
  }

  /**
   * @template T @param {string} path @param {RequestInit & { timeoutMs?: number }} init
   * @param {(response: Response, timeout: NodeJS.Timeout) => Promise<T>} read
   */
  async request(path, { timeoutMs = TIMEOUT_MS, ...init }, read) {
    if (this.isClosed) throw new Error("the registry is closed");
    const controller = new AbortController();
    const timeout = setTimeout(() => controller.abort(new Error("the registry didn't respond in time")), timeoutMs);
    this.#requests.add(controller);
    try {
      return await read(await this.#sendAuthorized(path, { ...init, signal: controller.signal }), timeout);
    } finally {
      clearTimeout(timeout);
      controller.abort();
      this.#requests.delete(controller);
    }
  }

  /** Returns true once when a refused token has been replaced. */
  async hasNewToken() {
    if (!this.#refusedToken || this.#refusedToken === (await this.#token.value())) return false;
    this.#refusedToken = "";
    return true;
  }

  close() {
    this.isClosed = true;
    for (const controller of this.#requests) controller.abort();
  }

  /** @param {boolean} hasEnded */
  #buildPostHeaders(hasEnded) {
    const features = hasEnded ? `${FEATURES}, last-report` : FEATURES;
    return { "content-type": "application/json", "x-settings-features": features };
  }

  /** @param {string} path @param {RequestInit} init */
  async #sendAuthorized(path, init) {
    let token = await this.#token.value();
    let response = await this.#send(path, init, token);
    const newToken = response.status === 401 ? await this.#token.renew(token) : token;
    if (newToken !== token) {
      token = newToken;
      response = await this.#send(path, init, token);
    }
    if (response.status === 401 || response.status === 403) this.#refusedToken = token;
    return response;
  }

  /** @param {string} path @param {RequestInit} init @param {string} token */
  #send(path, init, token) {
    const headers = { ...HEADERS, ...init.headers, authorization: `Bearer ${token}` };
    return getPlainFetch()(`${this.origin}/api/v1/${path}`, {
      ...init,
      cache: "no-store",
      headers,
      redirect: "manual",
      dispatcher: this.#dispatcher,
    });
  }
}

/**
 * Next.js replaces fetch, and takes each later request of the SDK for a part of the page that first used it. It then
 * caches the settings, or refuses uncached requests if that page is static.
 * @returns {typeof fetch}
 */
function getPlainFetch() {
  return Reflect.get(fetch, "_nextOriginalFetch") ?? fetch;
}

/** @param {Response} response @param {string} expected */
function requireContentType(response, expected) {
  if (response.status !== 200) throw new StatusError(response);
  const type = response.headers.get("content-type")?.toLowerCase() ?? "of no type";
  if (!type.startsWith(expected)) throw new Error(`the response is ${type.slice(0, 60)}; check the registry's URL`);
}

/** @param {Response} response */
async function readJsonBytes(response) {
  requireContentType(response, "application/json");
  const chunks = [];
  let size = 0;
  for await (const chunk of response.body ?? []) {
    size += chunk.length;
    if (size > MAX_BODY_BYTES) throw new Error(`the response has more than ${MAX_BODY_BYTES} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/**
 * Errors are logged, and those of a token function may contain a secret.
 * @param {() => string | Promise<string>} get
 */
function hideErrorDetails(get) {
  return async () => {
    try {
      return await get();
    } catch {
      throw new Error("the function that gets the token failed");
    }
  };
}

exports.StatusError = StatusError;
exports.getRequestedWaitMs = getRequestedWaitMs;
exports.Remote = Remote;
exports.requireContentType = requireContentType;
