"use strict";

/** @type {typeof import("@opentelemetry/api") | null | undefined} */
let api;

/** Returns OpenTelemetry's API, or null if the program hasn't installed it. */
function loadApi() {
  if (api !== undefined) return api;
  try {
    api = require("@opentelemetry/api");
  } catch {
    api = null;
  }
  return api;
}

exports.loadApi = loadApi;
