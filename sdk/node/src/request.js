"use strict";

/** Turns the arguments of fetch into a request that can be sent several times. */
/** @import { Contract, HttpOptions } from "./api.js" */
const { randomUUID } = require("./builtins.js").crypto;
const { copyBody, encodeForm, isForm } = require("./bodies.js");
const { TimeoutError } = require("./errors.js");
const { selectGraphqlSettings } = require("./graphql-requests.js");
const { SAFE_METHODS, selectOperation, selectWithoutAddress } = require("./operations.js");
const { toNativeSignal } = require("./signals.js");

// Stands for an address that only the sender knows, such as a socket or a mock. Nothing is sent to it.
const UNKNOWN_ORIGIN = "http://unknown.invalid";

/**
 * With `stream`, a call resolves when its headers arrive. Without it, axios has to have read the body too.
 * @typedef {RequestInit & { stream?: boolean }} CallOptions
 */

/**
 * @typedef {object} SenderOptions
 * @property {unknown} [agent] node-fetch's agent of node:http
 * @property {(url: string) => unknown} [selectAgent] returns the agent that axios uses
 * @property {(url: string) => string} [addParameters] returns the URL with the parameters that axios will add
 * @property {boolean} [keepsForm] whether the sender, such as a mock of axios, must get a FormData as it is
 * @property {boolean} [hidesRedirects] whether the sender follows redirects, so that a refusal may follow an effect
 * @property {number} [ownTimeoutMs] the sender's own timeout, if it shows one
 * @property {string} [retrySign] what shows that a library has repeated the request
 */

/**
 * @typedef {object} PreparedRequest
 * @property {string} url
 * @property {boolean} isRelative whether the SDK has put a base URL before the caller's path
 * @property {CallOptions & SenderOptions & { headers: Record<string, string> }} init with header names in lower case
 * @property {string | undefined} callerKey the idempotency key that the caller has set
 * @property {boolean} isRepeatable whether sending it twice can't have a second effect
 */

/** Also accepts the Request classes of node-fetch and undici. @param {unknown} input @returns {input is Request} */
function isRequest(input) {
  return typeof input === "object" && input !== null && "url" in input;
}

/**
 * Returns the settings for the operation that a request belongs to.
 * @param {string | URL | Request} input @param {CallOptions & SenderOptions} init @param {Contract} contract
 * @param {HttpOptions} options
 */
function selectSettings(input, init, contract, options) {
  if (!contract.operations?.length && !contract.graphqlOperations) return contract;
  const endpoint = options.baseUrl ?? contract.endpoint;
  const target = isRequest(input) ? input.url : String(input);
  const method = (init.method ?? (isRequest(input) ? input.method : "GET")).toUpperCase();
  const byPath = selectByPath(contract, method, target, endpoint);
  if (!contract.graphqlOperations) return byPath;
  const url = resolve(target, endpoint) ?? target;
  return selectGraphqlSettings(contract, byPath, method, init.addParameters?.(url) ?? url, init.body);
}

/** @param {Contract} contract @param {string} method @param {string} target @param {string | undefined} endpoint */
function selectByPath(contract, method, target, endpoint) {
  if (!contract.operations?.length) return contract;
  const url = resolve(target, endpoint);
  if (!url) return selectWithoutAddress(contract, method, target.replace(/^\/?/, "/").replace(/[?#].*/, ""));
  return selectOperation(contract, method, new URL(url), endpoint);
}

/** A Request shows even a text as a stream. @param {string | URL | Request} input @param {Contract} contract */
function hidesGraphql(input, contract) {
  return contract.graphqlOperations && isRequest(input) && /json/i.test(input.headers.get("content-type") ?? "");
}

/** Whether the body can only be read once. @param {string | URL | Request} input @param {CallOptions} init */
function needsBuffering(input, { body }) {
  return isRequest(input) || (typeof body === "object" && body !== null && Symbol.asyncIterator in body);
}

/**
 * @param {string | URL | Request} input @param {CallOptions} init @param {number} timeoutMs
 * @returns {Promise<CallOptions>}
 */
async function withBufferedBody(input, init, timeoutMs) {
  if (isRequest(input)) init = mergeRequest(input, init);
  if (!needsBuffering("", init)) return init;
  const { signal } = init;
  const stream = /** @type {ReadableStream} */ (new Response(init.body).body);
  const timeout = new AbortController();
  const timer = setTimeout(() => timeout.abort(new TimeoutError("the request's body didn't end in time")), timeoutMs);
  const limit = signal ? AbortSignal.any([timeout.signal, signal]) : timeout.signal;
  try {
    const body = await new Response(stream.pipeThrough(new TransformStream(), { signal: limit })).arrayBuffer();
    return { ...init, body };
  } finally {
    clearTimeout(timer);
  }
}

/** The options take precedence, as with fetch. @param {Request} request @param {CallOptions} init */
function mergeRequest(request, init) {
  return {
    ...init,
    method: init.method ?? request.method,
    headers: init.headers ?? request.headers,
    body: init.body ?? request.body,
    redirect: init.redirect ?? request.redirect,
    signal: init.signal ?? request.signal,
  };
}

/**
 * @param {string | URL | Request} input @param {CallOptions} init @param {Contract} contract
 * @param {HttpOptions} options @returns {PreparedRequest | undefined} nothing if the call has no URL
 */
function prepare(input, init, contract, options) {
  const method = init.method?.toUpperCase() ?? "GET";
  const headers = lowerCaseNames(init.headers);
  const callerKey = headers[contract.idempotencyHeader ?? "idempotency-key"];
  let isRepeatable = SAFE_METHODS.includes(method);
  if (!isRepeatable && contract.idempotent !== false) {
    if (contract.idempotencyHeader) headers[contract.idempotencyHeader] ||= randomUUID();
    isRepeatable = Boolean(contract.idempotencyHeader) || method === "PUT" || method === "DELETE";
  }
  // A mutation is a write, whatever its method.
  if (contract.graphqlOperations) isRepeatable = Boolean(headers[contract.idempotencyHeader ?? ""]);
  isRepeatable = contract.operation?.idempotent ?? isRepeatable;
  const target = isRequest(input) ? input.url : String(input);
  const url = resolve(target, options.baseUrl ?? contract.endpoint);
  if (!url) return undefined;
  const dispatcher = init.dispatcher ?? /** @type {RequestInit["dispatcher"]} */ (options.dispatcher);
  const redirect = init.redirect ?? "follow";
  const fullInit = { signal: null, ...init, method, headers, dispatcher, redirect };
  if (init.body && (contract.retry.maxRetries > 0 || options.credentials)) fixBody(fullInit);
  return { url, isRelative: url !== target, init: fullInit, callerKey, isRepeatable };
}

/**
 * Prepares a request whose sender keeps its own address and its own way with redirects.
 * @param {string | URL | Request} input @param {CallOptions & SenderOptions} init @param {Contract} contract
 * @param {HttpOptions} options
 */
function prepareSigned(input, init, contract, { baseUrl = contract.endpoint, dispatcher }) {
  const callerHeaders = lowerCaseNames(init.headers);
  /** @type {CallOptions} */
  const signedInit = { ...init, headers: callerHeaders, signal: toNativeSignal(init.signal), redirect: "manual" };
  const request = prepare(input, signedInit, contract, { baseUrl: baseUrl || UNKNOWN_ORIGIN, dispatcher });
  return Object.assign(/** @type {PreparedRequest} */ (request), { callerHeaders });
}

/** @param {PreparedRequest} request */
function lacksUrl({ url }) {
  return url.startsWith(UNKNOWN_ORIGIN);
}

/** @param {ReturnType<typeof prepareSigned>} request */
function listAddedHeaders({ init, callerHeaders }) {
  return Object.entries(init.headers).filter(([name, value]) => callerHeaders[name] !== value);
}

/** @param {PreparedRequest["init"] & { axiosCall?: unknown }} init */
function fixBody(init) {
  if (!isForm(init.body) || init.keepsForm) {
    init.body = copyBody(init.body);
    return;
  }
  const form = encodeForm(init.body);
  init.body = form;
  // axios has set a type without a boundary by now.
  if (init.axiosCall) init.headers["content-type"] = form.type;
}

/** Without an endpoint, the caller's own URL counts as one. @param {string} url @param {string | undefined} endpoint */
function hasOriginOf(url, endpoint) {
  if (!endpoint || url.startsWith(`${endpoint}/`)) return true;
  return new URL(url).origin === new URL(endpoint).origin;
}

/** @param {string} path @param {string | undefined} endpoint */
function resolve(path, endpoint) {
  if (/^https?:\/\//i.test(path)) return path;
  if (!endpoint || !path) return endpoint;
  return `${endpoint.endsWith("/") ? endpoint.slice(0, -1) : endpoint}${path.startsWith("/") ? "" : "/"}${path}`;
}

/** @param {RequestInit["headers"]} headers @returns {Record<string, string>} */
function lowerCaseNames(headers) {
  if (headers && Symbol.iterator in headers) return Object.fromEntries(new Headers(headers));
  // Creating a Headers object is slow, so plain objects are read directly.
  /** @type {Record<string, string>} */
  const lowerCaseHeaders = {};
  for (const name in headers) lowerCaseHeaders[name.toLowerCase()] = String(headers[name]);
  return lowerCaseHeaders;
}

exports.selectSettings = selectSettings;
exports.hidesGraphql = hidesGraphql;
exports.needsBuffering = needsBuffering;
exports.withBufferedBody = withBufferedBody;
exports.isRequest = isRequest;
exports.mergeRequest = mergeRequest;
exports.prepare = prepare;
exports.prepareSigned = prepareSigned;
exports.lacksUrl = lacksUrl;
exports.listAddedHeaders = listAddedHeaders;
exports.resolve = resolve;
exports.hasOriginOf = hasOriginOf;
