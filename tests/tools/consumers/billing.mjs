// The work of the consumers that are written for Node.js.
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

export const [url, name, folder, variant] = process.argv.slice(2);

const readMode = () => readFileSync(`${folder}/mode`, "utf8");

export async function publishOrders(publish) {
  if (process.env.SECOND) return;
  for (const number of [1, 2, 3]) await publish({ number: `A-${number}` });
  for (let number = 0; number < 2000; number++) {
    await setTimeout(300);
    await publish({ number: `L-${number}` });
  }
}

export async function bill(order) {
  process.stdout.write(`received ${order.number}\n`);
  while (readMode() === "hung") await setTimeout(100);
  if (order.number.startsWith("L")) await setTimeout(50);
  else if (readMode() !== "repaired") throw new RangeError(`No price for order ${order.number}`);
  process.stdout.write(`billed ${order.number}\n`);
}

export function ship(order) {
  process.stdout.write(`shipped ${order.number}\n`);
}
