/** Turns the arguments of fetch into a request that can be sent several times. */
/** @import { CallOptions, Contract, HttpOptions } from "./api.js" */
import { randomUUID } from "node:crypto";
import { NoSettingsError, TimeoutError } from "./errors.js";

const SAFE_METHODS = ["GET", "HEAD", "OPTIONS"];

/**
 * @typedef {object} PreparedRequest
 * @property {string} url
 * @property {CallOptions & { headers: Record<string, string> }} init with header names in lower case
 * @property {boolean} isRepeatable whether sending it twice can't have a second effect
 */

/** Whether the body can only be read once. @param {string | URL | Request} input @param {CallOptions} init */
export function needsBuffering(input, { body }) {
  return input instanceof Request || (typeof body === "object" && body !== null && Symbol.asyncIterator in body);
}

/**
 * @param {string | URL | Request} input @param {CallOptions} init @param {number} timeoutMs
 * @returns {Promise<CallOptions>}
 */
export async function withBufferedBody(input, init, timeoutMs) {
  const request = input instanceof Request ? new Request(input, init) : undefined;
  const { method, headers } = request ?? init;
  const signal = init.signal ?? (input instanceof Request ? input.signal : undefined);
  const stream = (request ?? new Response(init.body)).body;
  if (!stream) return { ...init, method, headers, signal };
  // Within AbortSignal.any, an AbortSignal.timeout can be garbage collected before it fires.
  const timeout = new AbortController();
  const timer = setTimeout(() => timeout.abort(new TimeoutError("the request's body didn't end in time")), timeoutMs);
  const limit = signal ? AbortSignal.any([timeout.signal, signal]) : timeout.signal;
  try {
    const body = await new Response(stream.pipeThrough(new TransformStream(), { signal: limit })).arrayBuffer();
    return { ...init, method, headers, signal, body };
  } finally {
    clearTimeout(timer);
  }
}

/**
 * @param {string | URL | Request} input @param {CallOptions} init @param {Contract} contract
 * @param {HttpOptions} options @returns {PreparedRequest}
 */
export function prepare(input, init, contract, options) {
  const method = init.method?.toUpperCase() ?? "GET";
  const headers = lowerCased(init.headers);
  let isRepeatable = SAFE_METHODS.includes(method);
  if (!isRepeatable && contract.idempotent !== false) {
    if (contract.idempotencyHeader) headers[contract.idempotencyHeader] ||= randomUUID();
    isRepeatable = Boolean(contract.idempotencyHeader) || method === "PUT" || method === "DELETE";
  }
  const url = resolve(input instanceof Request ? input.url : String(input), options.baseUrl ?? contract.endpoint);
  if (!url)
    throw new NoSettingsError(`${contract.name} has no endpoint; add one to the design record, or pass baseUrl`);
  const dispatcher = init.dispatcher ?? /** @type {RequestInit["dispatcher"]} */ (options.dispatcher);
  const redirect = init.redirect ?? "manual";
  return { url, init: { signal: null, ...init, method, headers, dispatcher, redirect }, isRepeatable };
}

/** @param {string} path @param {string | undefined} endpoint */
function resolve(path, endpoint) {
  if (/^https?:\/\//i.test(path)) return path;
  if (!endpoint || !path) return endpoint;
  return `${endpoint.endsWith("/") ? endpoint.slice(0, -1) : endpoint}${path.startsWith("/") ? "" : "/"}${path}`;
}

/** @param {RequestInit["headers"]} headers @returns {Record<string, string>} */
function lowerCased(headers) {
  if (headers && Symbol.iterator in headers) return Object.fromEntries(new Headers(headers));
  // Creating a Headers object is slow, so plain objects are read directly.
  /** @type {Record<string, string>} */
  const result = {};
  for (const name in headers) result[name.toLowerCase()] = String(headers[name]);
  return result;
}
