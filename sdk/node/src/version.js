"use strict";

const VERSION = "0.11.0";
const SDK = `integration-registry-sdk-node/${VERSION}`;

exports.VERSION = VERSION;
exports.SDK = SDK;
