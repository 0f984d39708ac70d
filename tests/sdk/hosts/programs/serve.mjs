import { CircuitOpenError } from "integration-registry-sdk";
import { readPayment } from "./payments.js";

export async function serve(action) {
  try {
    if (action === "call") await readPayment(process.pid);
  } catch (error) {
    if (!(error instanceof CircuitOpenError)) throw error;
  }
  return `worker ${process.pid}`;
}
