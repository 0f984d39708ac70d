"use strict";

/** The headers X-Request-ID, traceparent and tracestate. */
/** @import { Settings, TraceContext } from "./api.js" */
const { AsyncLocalStorage } = require("./builtins.js").asyncHooks;
const { randomBytes, randomUUID } = require("./builtins.js").crypto;
const { loadApi } = require("./opentelemetry.js");

// W3C Trace Context. Versions after 00 may add fields at the end.
const TRACEPARENT = /^(?!ff|00.{54})[0-9a-f]{2}-(?!0{32})([0-9a-f]{32})-(?!0{16})[0-9a-f]{16}-([0-9a-f]{2})(?:-.*)?$/;
const PRINTABLE = /^[ -~]+$/;

/** @type {import("node:async_hooks").AsyncLocalStorage<TraceContext>} */
const incoming = new AsyncLocalStorage();
let randomDigits = "";

/** @template T @param {TraceContext} context @param {() => T} work */
function withTracing(context, work) {
  return incoming.run(context, work);
}

/**
 * Adds the headers that the caller hasn't set.
 * @param {Record<string, string>} headers @param {Settings["tracing"]} settings
 */
function addTracingHeaders(headers, settings) {
  const { requestId, traceparent, tracestate } = incoming.getStore() ?? {};
  if (settings.requestId) headers["x-request-id"] ??= requestId && PRINTABLE.test(requestId) ? requestId : randomUUID();
  if (!settings.traceparent || headers.traceparent) return;
  if (propagateActiveSpan(headers)) return;
  const parent = traceparent?.trim().match(TRACEPARENT);
  const sampled = parent ? parseInt(parent[2], 16) & 1 : Number(Math.random() * 100 < settings.samplingPercent);
  headers.traceparent = `00-${parent?.[1] ?? generateHex(32)}-${generateHex(16)}-0${sampled}`;
  if (parent && tracestate && PRINTABLE.test(tracestate)) headers.tracestate ??= tracestate;
}

/** Returns whether OpenTelemetry has an active span. @param {Record<string, string>} headers */
function propagateActiveSpan(headers) {
  const api = loadApi();
  const span = api?.trace.getSpanContext(api.context.active());
  if (!span || !api?.isSpanContextValid(span)) return false;
  headers.traceparent = `00-${span.traceId}-${span.spanId}-0${span.traceFlags & 1}`;
  const state = span.traceState?.serialize();
  if (state) headers.tracestate ??= state;
  return true;
}

/** @param {number} length */
function generateHex(length) {
  if (randomDigits.length < length) randomDigits = randomBytes(3_072).toString("hex");
  const digits = randomDigits.slice(0, length);
  randomDigits = randomDigits.slice(length);
  return digits;
}

exports.withTracing = withTracing;
exports.addTracingHeaders = addTracingHeaders;
