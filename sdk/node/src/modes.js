"use strict";

/** Reads the option `mode` and the variable REGISTRY_MODE. */
/** @import { Logger, Mode } from "./api.js" */

let hasWarned = false;

/**
 * The option wins, except that an operator can always switch the SDK off.
 * @param {{ mode?: string, logger?: Logger }} options @returns {Mode}
 */
function chooseMode({ mode: option, logger = console }) {
  const variable = normalize(process.env.REGISTRY_MODE) || "signed";
  if (variable === "off") return "off";
  const mode = normalize(option ?? "signed");
  if (mode !== "signed" && mode !== "off") throw new TypeError(`mode is "${option}"; it must be signed or off`);
  if (variable !== "signed" && !hasWarned) {
    hasWarned = true;
    logger.warn(`integration-registry: REGISTRY_MODE=${variable} is ignored; its values are signed and off`);
  }
  return mode;
}

/** @param {unknown} text */
function normalize(text = "") {
  return String(text).trim().toLowerCase();
}

exports.chooseMode = chooseMode;
