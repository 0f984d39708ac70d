// Answers each line `[encoder, text]` with the text as Node.js encodes it.
import querystring from "node:querystring";
import { createInterface } from "node:readline";
import { inspect } from "node:util";

const encoders = {
  encodeURIComponent,
  encodeURI,
  escape: globalThis.escape,
  querystring: (text) => querystring.stringify({ q: text }),
  URLSearchParams: (text) => new URLSearchParams({ q: text }).toString(),
  URL: (text) => new URL(`http://crm.example/?q=${text.replace(/[%\t\r\n]/g, encodeURIComponent)}`).href,
  JSON: (text) => JSON.stringify({ q: text }),
  inspect: (text) => inspect(text, { breakLength: Infinity, compact: true }),
};
for await (const line of createInterface({ input: process.stdin })) {
  const [name, text] = JSON.parse(line);
  process.stdout.write(`${JSON.stringify(encoders[name](text))}\n`);
}
