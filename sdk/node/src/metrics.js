"use strict";

/** Publishes the counters to OpenTelemetry, if the program has installed its API. */
/** @import { Integration } from "./integration.js" */
const { loadApi } = require("./opentelemetry.js");
const { VERSION } = require("./version.js");

const COUNTERS = /** @type {const} */ ([
  ["calls", "calls", "Calls, each counted once."],
  ["failures", "failures", "Calls that failed for their caller."],
  ["attempts", "attempts", "Requests that were sent, including retries."],
  ["failedAttempts", "failed_attempts", "Requests that failed."],
  ["retries", "retries", "Repeated requests."],
  ["rejected", "rejected", "Calls that a circuit breaker or a limit refused."],
  ["timeouts", "timeouts", "Requests that ran out of time."],
]);

/** Returns a function that ends the publishing. @param {Integration} integration */
function publishMetrics(integration) {
  const meter = loadApi()?.metrics.getMeter("integration-registry-sdk", VERSION);
  if (!meter) return () => {};
  const counters = COUNTERS.map(([, name, description]) =>
    meter.createObservableCounter(`integration.${name}`, { description }),
  );
  const breaker = meter.createObservableGauge("integration.circuit.open", { description: "1 while it is not closed." });
  /** @type {import("@opentelemetry/api").BatchObservableCallback} */
  const observe = (observer) => {
    for (const contract of integration.listUsedContracts()) {
      const attributes = { integration: integration.name, contract };
      const totals = integration.counters(contract);
      for (const [index, [field]] of COUNTERS.entries()) observer.observe(counters[index], totals[field], attributes);
      const isOpen = !integration.breakerState(contract).endsWith("closed");
      observer.observe(breaker, Number(isOpen), attributes);
    }
  };
  meter.addBatchObservableCallback(observe, [...counters, breaker]);
  return () => meter.removeBatchObservableCallback(observe, [...counters, breaker]);
}

exports.publishMetrics = publishMetrics;
