"use strict";

/** @import { Contract, Operation } from "./api.js" */

const SAFE_METHODS = ["GET", "HEAD", "OPTIONS"];
const CUSTOM_METHOD = /:[^/:]+\/?$/;

/**
 * Returns the settings for one call: those of the first operation that matches it, or else the contract's. If the call
 * may belong to several operations, it gets the settings of the one that repeats least.
 * @param {Contract} contract @param {string} method
 * @param {string} path percent-encoded @param {string} basePath that of the endpoint
 * @returns {Contract}
 */
function selectOperation(contract, method, path, basePath = "") {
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
exports.selectOperation = selectOperation;
