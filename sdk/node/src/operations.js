"use strict";

/** @import { Contract, Operation } from "./api.js" */

const SAFE_METHODS = ["GET", "HEAD", "OPTIONS"];
/** Parsing a URL costs more than matching its path. @type {Map<string, string>} */
const BASE_PATHS = new Map();
const MAX_BASE_PATHS = 1_000;
const IGNORED_IN_PATH = /;[^/]*|\/(?=\/)/g;
const CUSTOM_METHOD = /:[^/:]+\/?$/;

/**
 * Returns the settings of the call's best match. A write only gets the repeats that all matches allow.
 * @param {Contract} contract @param {string} method @param {URL} url @param {string | undefined} baseUrl the client's
 */
function selectOperation(contract, method, url, baseUrl) {
  const path = url.pathname;
  const basePath = readBasePath(baseUrl);
  const exact = matchBelow(contract, method, path, basePath);
  const endpointPath = findEndpointPath(contract, url);
  if (endpointPath === basePath) return exact;
  if (endpointPath === undefined) return selectByEndings(exact, contract, method, path, basePath);
  const belowEndpoint = matchBelow(contract, method, path.slice(endpointPath.length));
  if (!belowEndpoint.operation) return exact;
  return exact.operation ? limitRepeats(exact, belowEndpoint) : limitRepeats(belowEndpoint, contract);
}

/** For a call through a socket or a mock. @param {Contract} contract @param {string} method @param {string} path */
function selectWithoutAddress(contract, method, path) {
  return selectByEndings(contract, contract, method, path, "");
}

/**
 * Away from the signed endpoint, any beginning of the path may be a gateway's prefix.
 * @param {Contract} exact the settings below the client's base URL @param {Contract} contract @param {string} method
 * @param {string} path @param {string} basePath
 */
function selectByEndings(exact, contract, method, path, basePath) {
  const byEnding = new Map(listEndings(path).map((ending) => [ending, matchBelow(contract, method, ending)]));
  const matches = [...byEnding.values()].filter((match) => match.operation);
  if (!matches.length) return exact;
  const best = exact.operation ? exact : guessSettings(contract, method, removeBase(path, basePath), byEnding);
  const isKnownRead = best && SAFE_METHODS.includes(method);
  let settings = limitRepeats(best ?? contract, exact);
  for (const match of matches) {
    if (!isKnownRead || match.operation?.idempotent === false) settings = limitRepeats(settings, match);
  }
  return settings;
}

/**
 * Returns the settings of the listed operation with most segments, unless the base URL shows a better one.
 * @param {Contract} contract @param {string} method @param {string} relativePath below the client's base URL
 * @param {Map<string, Contract>} byEnding the longest first
 */
function guessSettings(contract, method, relativePath, byEnding) {
  const belowEndpoint = removeBase(relativePath, readBasePath(contract.endpoint));
  if (belowEndpoint !== relativePath) return byEnding.get(belowEndpoint) ?? contract;
  const others = contract.otherOperations?.filter((other) => (other.method ?? method) === method) ?? [];
  if (others.some(({ pattern }) => pattern.test(relativePath))) return contract;
  for (const [ending, match] of byEnding) {
    if (match.operation && hasLiteral(match.operation.pattern)) return match;
    if (others.some(({ pattern }) => pattern.test(ending) && hasLiteral(pattern))) return contract;
  }
  return undefined;
}

/** A path such as /{id} fits the end of every URL. @param {RegExp} pattern */
function hasLiteral(pattern) {
  return /\w/.test(pattern.source);
}

/** @param {string | undefined} url */
function readBasePath(url) {
  if (!url) return "";
  let basePath = BASE_PATHS.get(url);
  if (basePath === undefined) {
    basePath = URL.parse(url)?.pathname.replace(/\/$/, "") ?? "";
    if (BASE_PATHS.size < MAX_BASE_PATHS) BASE_PATHS.set(url, basePath);
  }
  return basePath;
}

/** @param {string} path @param {string} basePath */
function removeBase(path, basePath) {
  return `${path}/`.startsWith(`${basePath}/`) ? path.slice(basePath.length) : path;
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
function listEndings(path) {
  return [...path.matchAll(/\/(?!$)/g)].map(({ index }) => path.slice(index));
}

/** @param {Contract} settings @param {Contract} other @returns {Contract} */
function limitRepeats(settings, other) {
  if (other.operation === settings.operation) return settings;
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
  const relativePath = removeBase(path, basePath.replace(/\/$/, ""));
  const operations = contract.operations?.filter((operation) => (operation.method ?? method) === method) ?? [];
  const first = operations.find((operation) => operation.pattern.test(relativePath));
  const candidates = operations.filter((operation) => first && isSameRoute(operation, first));
  if (!first)
    candidates.push(...operations.filter((other) => isNeverRepeated(other) && resembles(other, relativePath)));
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

/**
 * Many servers ignore letter case, doubled slashes, and parameters such as ;jsessionid=1.
 * @param {Operation} operation @param {string} path
 */
function resembles(operation, path) {
  return new RegExp(operation.pattern.source, "i").test(path.replace(IGNORED_IN_PATH, ""));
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
