"use strict";

/** Releases on disk, one file per integration, in the format that all SDKs share. */
/** @import { SignedRelease } from "./verification.js" */
const { randomUUID } = require("./builtins.js").crypto;
const { mkdir, open, readFile, rename, rm } = require("./builtins.js").fsPromises;
const { join } = require("./builtins.js").path;

const FORMAT = 1;

/** @typedef {SignedRelease & { key: string | undefined, etag: string, clockOffsetMs?: number }} StoredRelease */

/** @param {string} folder @param {string} integration @returns {Promise<StoredRelease | undefined>} */
async function load(folder, integration) {
  const text = await readFile(join(folder, `${integration}.json`), "utf8").catch((error) => {
    if (error.code !== "ENOENT") throw error;
  });
  if (text === undefined) return undefined;
  const { format, body, etag, key_id: keyId, signature, keys, origin, clock_offset_s: offset } = JSON.parse(text);
  if (format !== FORMAT) throw new Error("the file has an unknown format");
  const clockOffsetMs = Number.isFinite(offset) ? offset * 1_000 : undefined;
  return { body: Buffer.from(body), etag, keyId, signature, key: keys[keyId], origin, clockOffsetMs };
}

/** Replaces the file atomically. @param {string} folder @param {string} integration @param {StoredRelease} release */
async function save(folder, integration, { body, etag, keyId, signature, key, origin, clockOffsetMs }) {
  const content = { format: FORMAT, origin, etag, key_id: keyId, signature, keys: { [keyId]: key }, body: `${body}` };
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const temporary = join(folder, `.${integration}.${randomUUID()}.tmp`);
  try {
    const file = await open(temporary, "wx", 0o600);
    try {
      await file.writeFile(JSON.stringify({ ...content, clock_offset_s: (clockOffsetMs ?? 0) / 1_000 }));
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(temporary, join(folder, `${integration}.json`));
  } finally {
    await rm(temporary, { force: true });
  }
}

exports.load = load;
exports.save = save;
