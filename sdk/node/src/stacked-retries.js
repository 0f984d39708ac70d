"use strict";

/** Notices a library above the SDK that repeats calls itself, which multiplies the attempts. */
/** @import { PreparedRequest } from "./request.js" */

const REMEMBERED_CALLS = 64;
const REMEMBERED_MS = 10_000;

/** Watches the requests of one client. */
class RetryDetector {
  /** @type {Map<string, number>} when each call failed */
  #failedCalls = new Map();

  /** Returns what shows that the request is a retry, if anything. @param {PreparedRequest} request */
  findSign(request) {
    const { headers, retrySign } = request.init;
    if (retrySign) return retrySign;
    if ((headers["x-stainless-retry-count"] ?? "0") !== "0") return "a request has the header x-stainless-retry-count";
    const failedAt = this.#failedCalls.get(buildFingerprint(request)) ?? -Infinity;
    return performance.now() - failedAt < REMEMBERED_MS ? "a request that had failed came again" : undefined;
  }

  /** @param {PreparedRequest} request @param {number} status 0 without a response */
  remember(request, status) {
    const fingerprint = (status === 0 || status === 429 || status >= 500) && buildFingerprint(request);
    if (!fingerprint) return;
    if (this.#failedCalls.size >= REMEMBERED_CALLS) this.#failedCalls.delete([...this.#failedCalls.keys()][0]);
    this.#failedCalls.set(fingerprint, performance.now());
  }
}

/** Stripe's libraries don't number their attempts, and send no key with a GET. @param {PreparedRequest} request */
function buildFingerprint({ url, init, callerKey }) {
  return callerKey || init.headers["x-stripe-client-user-agent"] ? `${init.method} ${url} ${callerKey}` : "";
}

exports.RetryDetector = RetryDetector;
