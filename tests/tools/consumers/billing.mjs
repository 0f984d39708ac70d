// The work of the consumers that are written for Node.js.
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

export const [url, name, folder, variant] = process.argv.slice(2);
export const orders = [1, 2, 3].map((number) => ({ number: `A-${number}` }));

const readMode = () => readFileSync(`${folder}/mode`, "utf8");

export async function bill(order) {
  while (readMode() === "hung") await setTimeout(100);
  if (readMode() !== "repaired") throw new RangeError(`No price for order ${order.number}`);
  process.stdout.write(`billed ${order.number}\n`);
}

export function ship(order) {
  process.stdout.write(`shipped ${order.number}\n`);
}
