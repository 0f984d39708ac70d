"use strict";

/** @import * as api from "./api.js" */
/** @import { Publication } from "./consumer-loop.js" */
/**
 * What has happened to a message since it was delivered.
 * @typedef {object} Progress
 * @property {number} tryNumber
 * @property {number} outageCount
 * @property {number} interruptionCount
 * @property {Publication} [publication]
 * @property {unknown} [document]
 */
const { UnprocessableError, describe } = require("./errors.js");
const { TRY_HEADER, parseTryNumber } = require("./message-headers.js");

const ID_PLACE = /^(cloudevents|message_id|(header|body):.+)$/;
const CLOUDEVENTS_HEADERS = ["ce_", "ce-", "cloudEvents_", "cloudEvents:"].map((prefix) => ({
  id: `${prefix}id`,
  source: `${prefix}source`,
}));

/** One delivery. It remembers its tries. */
class Message {
  /** @type {Progress} */
  progress;

  /** @param {api.MessageOptions} options */
  constructor({ topic, body, headers, idFrom, isOrdered, messageId, source, queue, routingKey, ...others }) {
    const [unknownOption] = Object.keys(others);
    if (unknownOption) throw new TypeError(`a message has no option "${unknownOption}"`);
    this.idFrom = parseIdPlace(idFrom);
    this.topic = topic;
    this.body = body;
    this.headers = headers ?? {};
    this.isOrdered = isOrdered ?? false;
    this.messageId = messageId;
    this.source = source;
    this.queue = queue;
    this.routingKey = routingKey;
    this.progress = { tryNumber: parseTryNumber(this.headers[TRY_HEADER]), outageCount: 0, interruptionCount: 0 };
  }

  /** @returns {any} */
  json() {
    this.progress.document ??= parseBody(this.body);
    return this.progress.document;
  }
}

/** @param {api.MessageOptions["idFrom"]} idFrom */
function parseIdPlace(idFrom) {
  const place = idFrom ?? "cloudevents";
  if (ID_PLACE.test(place)) return place;
  throw new TypeError(`idFrom is "${idFrom}": use cloudevents, message_id, header:NAME or body:PATH`);
}

/** Returns the event's ID and source. @param {Message} message */
function readIdentity(message) {
  const event = message.idFrom === "cloudevents" ? readCloudEvent(message) : { id: readId(message) };
  const source = message.source || decode(event?.source) || message.topic;
  if ((event?.id ?? null) === null) throw new UnprocessableError(`the message has no ID in ${message.idFrom}`);
  if (typeof source !== "string") throw new UnprocessableError("the source of the message is not text");
  return { id: event.id, source };
}

/** @param {Message} message */
function readCloudEvent(message) {
  const names = CLOUDEVENTS_HEADERS.find(({ id }) => id in message.headers);
  return names ? { id: message.headers[names.id], source: message.headers[names.source] } : message.json();
}

/** @param {Message} message */
function readId(message) {
  if (message.idFrom === "message_id") return message.messageId;
  const name = message.idFrom.slice(message.idFrom.indexOf(":") + 1);
  if (message.idFrom.startsWith("header:")) return message.headers[name];
  return name.split(".").reduce((part, key) => part?.[key], message.json());
}

/** @param {unknown} body */
function parseBody(body) {
  const text = decode(body) ?? "";
  if (typeof text !== "string") return text;
  if (!text) throw new UnprocessableError("the body is empty");
  try {
    return JSON.parse(text.startsWith("\ufeff") ? text.slice(1) : text);
  } catch (error) {
    throw new UnprocessableError(`the body isn't JSON: ${describe(error)}`);
  }
}

/** Turns bytes into text, and leaves anything else. @param {unknown} content */
function decode(content) {
  if (!ArrayBuffer.isView(content)) return content;
  return Buffer.from(content.buffer, content.byteOffset, content.byteLength).toString();
}

exports.Message = Message;
exports.decode = decode;
exports.parseIdPlace = parseIdPlace;
exports.readIdentity = readIdentity;
