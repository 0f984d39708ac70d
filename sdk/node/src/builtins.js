"use strict";

/**
 * Node's own modules. A bundle in the format of ES modules has no `require`, and Node.js before 20.16 has no
 * `getBuiltinModule`. Each name is written out, because bundlers can't follow a `require` of a variable.
 */
exports.asyncHooks = process.getBuiltinModule?.("node:async_hooks") ?? require("node:async_hooks");
exports.buffer = process.getBuiltinModule?.("node:buffer") ?? require("node:buffer");
exports.crypto = process.getBuiltinModule?.("node:crypto") ?? require("node:crypto");
exports.diagnosticsChannel =
  process.getBuiltinModule?.("node:diagnostics_channel") ?? require("node:diagnostics_channel");
exports.events = process.getBuiltinModule?.("node:events") ?? require("node:events");
exports.fs = process.getBuiltinModule?.("node:fs") ?? require("node:fs");
exports.fsPromises = process.getBuiltinModule?.("node:fs/promises") ?? require("node:fs/promises");
exports.http = process.getBuiltinModule?.("node:http") ?? require("node:http");
exports.https = process.getBuiltinModule?.("node:https") ?? require("node:https");
exports.os = process.getBuiltinModule?.("node:os") ?? require("node:os");
exports.path = process.getBuiltinModule?.("node:path") ?? require("node:path");
exports.stream = process.getBuiltinModule?.("node:stream") ?? require("node:stream");
exports.timers = process.getBuiltinModule?.("node:timers") ?? require("node:timers");
exports.util = process.getBuiltinModule?.("node:util") ?? require("node:util");
exports.utilTypes = process.getBuiltinModule?.("node:util/types") ?? require("node:util/types");
exports.workerThreads = process.getBuiltinModule?.("node:worker_threads") ?? require("node:worker_threads");
