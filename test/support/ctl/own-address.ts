import { networkInterfaces } from "node:os";

/** An address of this host that is no loopback address, so that it can be one of the nodes. */
export function ownAddress(): string {
  const all = Object.values(networkInterfaces()).flatMap((entries) => entries ?? []);
  const found = all.find(({ family, internal }) => family === "IPv4" && !internal);
  return found?.address ?? "127.0.0.1";
}
