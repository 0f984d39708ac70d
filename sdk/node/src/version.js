"use strict";

const VERSION = "0.7.0";
const SDK = `integration-registry-sdk-node/${VERSION}`;

exports.VERSION = VERSION;
exports.SDK = SDK;
