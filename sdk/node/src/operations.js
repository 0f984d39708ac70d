"use strict";

/** @import { Contract, Operation } from "./api.js" */

const SAFE_METHODS = ["GET", "HEAD", "OPTIONS"];
const CUSTOM_METHOD = /:[^/:]+\/?$/;

/**
 * Returns the settings for one call: the timeouts of its best match, and only the repeats that all matches allow.
 * @param {Contract} contract @param {string} method @param {URL} url @param {string | undefined} baseUrl the client's
 */
function selectOperation(contract, method, url, baseUrl) {
  const path = url.pathname;
  const basePath = baseUrl ? new URL(baseUrl).pathname.replace(/\/$/, "") : "";
  const settings = matchBelow(contract, method, path, basePath);
  const endpointPath = findEndpointPath(contract, url);
  return endpointPath === basePath ? settings : addOtherMatches(settings, contract, method, path, endpointPath);
}

/** For a call through a socket or a mock. @param {Contract} contract @param {string} method @param {string} path */
function selectWithoutAddress(contract, method, path) {
  return addOtherMatches(contract, contract, method, path, undefined);
}

/**
 * @param {Contract} settings those below the client's base URL @param {Contract} contract @param {string} method
 * @param {string} path @param {string | undefined} endpointPath without one, any prefix may be a gateway's
 */
function addOtherMatches(settings, contract, method, path, endpointPath) {
  for (const prefix of endpointPath === undefined ? listPrefixes(path) : [endpointPath]) {
    const other = matchBelow(contract, method, path.slice(prefix.length));
    if (!other.operation || other.operation === settings.operation) continue;
    // A path such as /{id} fits the end of every URL.
    const fitsAnything = endpointPath === undefined && !/\w/.test(other.operation.pattern.source);
    const isBest = !settings.operation && !fitsAnything;
    settings = isBest ? limitRepeats(other, settings) : limitRepeats(settings, other);
  }
  return settings;
}

/**
 * Returns the signed endpoint's path if the URL lies below it. Without a path, only the host can tell.
 * @param {Contract} contract @param {URL} url
 */
function findEndpointPath({ endpoint }, url) {
  if (!endpoint || !URL.canParse(endpoint)) return undefined;
  const { host, pathname } = new URL(endpoint);
  const path = pathname.replace(/\/$/, "");
  const isBelow = path ? `${url.pathname}/`.startsWith(`${path}/`) : url.host === host;
  return isBelow ? path : undefined;
}

/** @param {string} path */
function listPrefixes(path) {
  return [...path.matchAll(/\/(?!$)/g)].map(({ index }) => path.slice(0, index));
}

/** @param {Contract} settings @param {Contract} other @returns {Contract} */
function limitRepeats(settings, other) {
  const retry = {
    ...settings.retry,
    maxRetries: Math.min(settings.retry.maxRetries, other.retry.maxRetries),
    onStatuses: settings.retry.onStatuses.filter((status) => other.retry.onStatuses.includes(status)),
    onNetworkErrors: settings.retry.onNetworkErrors && other.retry.onNetworkErrors,
  };
  const stricter = rankAnswer(other) < rankAnswer(settings) ? other : settings;
  const matched = /** @type {Operation} */ (settings.operation ?? other.operation);
  const operation = { ...matched, idempotent: stricter.operation?.idempotent };
  return { ...settings, operation, idempotent: stricter.idempotent, retry };
}

/** @param {Contract} settings */
function rankAnswer({ operation }) {
  return [false, undefined, true].indexOf(operation?.idempotent);
}

/**
 * Returns the settings for one path: those of the first operation that matches it, or else the contract's. If the call
 * may belong to several operations, it gets the settings of the one that repeats least.
 * @param {Contract} contract @param {string} method
 * @param {string} path percent-encoded @param {string} basePath
 * @returns {Contract}
 */
function matchBelow(contract, method, path, basePath = "") {
  const [operation] = listCandidates(contract, method, path, basePath).sort(compareRepeats);
  if (!operation) return contract;
  const { retry, timeouts, idempotent = contract.idempotent } = operation;
  return { ...contract, operation, idempotent, retry, timeouts };
}

/** @param {Contract} contract @param {string} method @param {string} path @param {string} basePath */
function listCandidates(contract, method, path, basePath) {
  const base = basePath.replace(/\/$/, "");
  const relativePath = `${path}/`.startsWith(`${base}/`) ? path.slice(base.length) : path;
  const operations = contract.operations?.filter((operation) => (operation.method ?? method) === method) ?? [];
  const first = operations.find((operation) => operation.pattern.test(relativePath));
  const candidates = operations.filter((operation) => first && isSameRoute(operation, first));
  // /orders/7:refund matches /orders/{id}, but may be an operation that isn't listed.
  const resourcePath = relativePath.replace(CUSTOM_METHOD, "");
  if (!SAFE_METHODS.includes(method) && resourcePath !== relativePath && first?.pattern.test(resourcePath)) {
    candidates.push({ ...first, idempotent: undefined, retry: contract.retry });
  }
  if (relativePath !== path) {
    candidates.push(...operations.filter((operation) => isNeverRepeated(operation) && namesBasePath(operation, path)));
  }
  return candidates;
}

/** @param {Operation} operation @param {Operation} other */
function isSameRoute(operation, other) {
  return operation.method === other.method && operation.pattern.source === other.pattern.source;
}

/** @param {Operation} operation */
function isNeverRepeated(operation) {
  return operation.idempotent === false || !operation.retry.maxRetries;
}

/** @param {Operation} operation */
function rankRepeats(operation) {
  if (isNeverRepeated(operation)) return 0;
  return operation.idempotent ? 2 : 1;
}

/** @param {Operation} operation @param {Operation} other */
function compareRepeats(operation, other) {
  return rankRepeats(operation) - rankRepeats(other) || operation.retry.maxRetries - other.retry.maxRetries;
}

/**
 * Whether the operation's path repeats that of the endpoint. A parameter in its place would match any text.
 * @param {Operation} operation @param {string} fullPath
 */
function namesBasePath(operation, fullPath) {
  return operation.pattern.test(fullPath) && !operation.pattern.test(`/_${fullPath.slice(1)}`);
}

exports.SAFE_METHODS = SAFE_METHODS;
exports.selectWithoutAddress = selectWithoutAddress;
exports.selectOperation = selectOperation;
