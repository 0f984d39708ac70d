"use strict";

/** Finds the operation that a server will run for a GraphQL document. It reads the outline, and validates nothing. */

const TYPES = ["query", "mutation", "subscription"];
// Servers disagree on whether U+2028 and U+2029 end a comment, so they are left over as unknown characters.
const IGNORED = /[ \t\r\n,\ufeff]+|#[^\r\n\u2028\u2029]*/;
const STRING = /"""(?:\\"""|(?!"""|\\""").)*"""|"(?!"")(?:[^"\\\r\n]|\\[^\r\n])*"/;
const WORD = /\w+|\.\.\.|[-+.!$:=@(){}[\]]/;
const TOKEN = new RegExp(`${IGNORED.source}|${STRING.source}|(${WORD.source})|(.)`, "gs");
const MAX_KEPT_DOCUMENTS = 256;

/** @typedef {{ type: string, name: string | undefined, rootFields: string[] }} SentOperation */
/**
 * Names, "...Name" for a spread, "..." for an inline fragment, and a list for each pair of braces.
 * @typedef {(string | any[])[]} Outline
 */

/** @type {Map<string, { name: string | undefined, operation: SentOperation }>} */
const keptDocuments = new Map();

/** Throws unless exactly one operation can be meant. @param {string} document @param {string | undefined} name */
function findOperation(document, name) {
  const kept = keptDocuments.get(document);
  if (kept && kept.name === name) return kept.operation;
  const operation = readOperation(document, name);
  if (keptDocuments.size >= MAX_KEPT_DOCUMENTS) keptDocuments.clear();
  keptDocuments.set(document, { name, operation });
  return operation;
}

/** @param {string} document @param {string | undefined} name @returns {SentOperation} */
function readOperation(document, name) {
  const operations = [];
  const fragments = new Map();
  const heading = [];
  for (const part of buildOutline(listWords(document))) {
    if (typeof part === "string") {
      heading.push(part);
      continue;
    }
    const [type = "query", ...names] = heading.splice(0);
    if (type === "fragment" && names.length === 3) fragments.set(`...${names[0]}`, part);
    else if (!TYPES.includes(type) || names.length > 1) throw new SyntaxError("this is no operation or fragment");
    else if (!name || name === names[0]) operations.push({ type, name: names[0], selections: part });
  }
  if (heading.length || operations.length !== 1) throw new SyntaxError("no single operation is meant");
  const [{ selections, ...operation }] = operations;
  return { ...operation, rootFields: collectRootFields(selections, fragments) };
}

/** Leaves out comments, strings, and everything in parentheses. @param {string} document */
function listWords(document) {
  const words = [];
  let depth = 0;
  for (const [, word, unknown] of document.matchAll(TOKEN)) {
    if (word === "(") depth++;
    else if (word === ")") depth--;
    else if (word && !depth) words.push(word);
    if (unknown || depth < 0) throw new SyntaxError("a character is out of place");
  }
  if (depth) throw new SyntaxError("a parenthesis is open");
  return words;
}

/** Leaves out aliases, directives, and the types of inline fragments. @param {string[]} words */
function buildOutline(words) {
  /** @type {Outline[]} */
  const stack = [[]];
  const remaining = words.values();
  for (const word of remaining) {
    const outline = stack[stack.length - 1];
    const followsDots = outline.at(-1) === "...";
    const followsSelection = stack.length > 1 && outline.length > 0;
    if (word === "{") stack.push([]);
    else if (word === "}" && followsSelection) {
      stack.pop();
      stack[stack.length - 1].push(outline);
    } else if (word === ":" && followsSelection) outline.pop();
    else if (word === "@" || (word === "on" && followsDots)) requireName(remaining.next().value);
    else if (followsDots) outline[outline.length - 1] = `...${requireName(word)}`;
    else outline.push(word === "..." ? word : requireName(word));
  }
  if (stack.length > 1) throw new SyntaxError("a brace is open");
  return stack[0];
}

function requireName(word = "") {
  if (!/^[a-z_]/i.test(word)) throw new SyntaxError("a name is missing");
  return word;
}

/** @param {Outline} selections @param {Map<string, Outline>} fragments */
function collectRootFields(selections, fragments) {
  const fields = new Set();
  const pending = new Set([selections]);
  for (const outline of pending) {
    for (const [index, part] of outline.entries()) {
      if (typeof part !== "string") {
        if (outline[index - 1] === "...") pending.add(part);
      } else if (part.startsWith("...")) pending.add(fragments.get(part) ?? []);
      else if (part !== "__typename") fields.add(part);
    }
  }
  return [...fields];
}

exports.findOperation = findOperation;
