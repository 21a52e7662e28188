import { readCertificates } from "../../resource-agents/host-checks/index.ts";

/** Expiry of the first certificate in a file, in wall-clock milliseconds; null: unknown. */
export function readExpiry(file: string): number | null {
  const read = readCertificates(file);
  return read.kind === "read" ? read.facts.validToMs : null;
}
