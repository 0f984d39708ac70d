export const VERSION = "0.1.0";
export const SDK = `integration-registry-sdk-node/${VERSION}`;
