export { CircuitOpenError, LimitReachedError, NoSettingsError, TimeoutError } from "./errors.js";
export { ProcessedEvents } from "./events.js";
export { OfflineRegistry } from "./offline.js";
export { Registry } from "./registry.js";
export { withTracing } from "./tracing.js";
export { VERSION } from "./version.js";
