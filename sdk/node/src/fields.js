"use strict";

const MAX_ITEMS = 1_000;

/** An object in a JSON document. Its methods check types and ranges, and name the field in their errors. */
class Fields {
  #path;
  #values;

  /** @param {unknown} values @param {string} path */
  constructor(values, path = "") {
    if (typeof values !== "object" || values === null || Array.isArray(values)) {
      throw new TypeError(`${path || "the body"} is not an object`);
    }
    this.#path = path;
    this.#values = /** @type {Record<string, unknown>} */ (values);
  }

  /** @param {string} name */
  has(name) {
    return this.#values[name] != null;
  }

  /** Returns a nested object, which is empty if it is absent. @param {string} name */
  object(name) {
    return new Fields(this.#values[name] ?? {}, this.#buildPath(name));
  }

  /** Returns a nested object's values without checking them. Anything else is empty. @param {string} name */
  copy(name) {
    const values = this.#values[name];
    return Object.freeze(typeof values === "object" && !Array.isArray(values) ? { ...values } : {});
  }

  /** @template T @param {string} name @param {(fields: Fields, key: string) => T} read */
  map(name, read) {
    const parent = this.object(name);
    const entries = Object.entries(parent.#values);
    if (entries.length > MAX_ITEMS) this.reject(name, `has more than ${MAX_ITEMS} entries`);
    return new Map(entries.map(([key, value]) => [key, read(new Fields(value, parent.#buildPath(key)), key)]));
  }

  /** @template T @param {string} name @param {(items: Fields, index: string) => T | undefined} read @returns {T[]} */
  list(name, read) {
    const values = this.#values[name] ?? [];
    if (!Array.isArray(values)) this.reject(name, "is not a list");
    if (values.length > MAX_ITEMS) this.reject(name, `has more than ${MAX_ITEMS} entries`);
    const items = new Fields({ ...values }, this.#buildPath(name));
    return Object.keys(values).map((index) => read(items, index) ?? items.missing(index));
  }

  /** @param {string} name @param {RegExp} [pattern] */
  text(name, pattern) {
    const value = this.#values[name];
    if (value == null) return undefined;
    if (typeof value !== "string") this.reject(name, "is not text");
    if (pattern && !pattern.test(value)) this.reject(name, `is "${value.slice(0, 60)}", which can't be used`);
    return value;
  }

  /** @param {string} name @param {string[]} choices */
  choice(name, choices) {
    const value = this.text(name);
    if (value === undefined || choices.includes(value)) return value;
    return this.reject(name, `is "${value.slice(0, 60)}", which this SDK doesn't know`);
  }

  /** @param {string} name */
  boolean(name) {
    const value = this.#values[name];
    if (value == null) return undefined;
    return typeof value === "boolean" ? value : this.reject(name, "is neither true nor false");
  }

  /** @param {string} name @param {number} min @param {number} max */
  integer(name, min, max) {
    const value = this.#values[name];
    if (value == null) return undefined;
    if (typeof value !== "number" || !Number.isInteger(value)) this.reject(name, "is not a whole number");
    if (value < min || value > max) this.reject(name, `is ${value}; it must be from ${min} to ${max}`);
    return value;
  }

  /** @param {string} name @returns {never} */
  missing(name) {
    this.reject(name, "is missing");
  }

  /** @param {string} name @param {string} reason @returns {never} */
  reject(name, reason) {
    throw new TypeError(`${this.#buildPath(name)} ${reason}`);
  }

  /** @param {string} name */
  #buildPath(name) {
    return this.#path ? `${this.#path}.${name}` : name;
  }
}

exports.Fields = Fields;
