import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { codeOf } from "../../base/index.ts";
import {
  NONLOCAL_BIND_SYSCTLS,
  readCertificates,
  readKey,
  readLink,
  readSysctl,
  readUnitState,
} from "../../linux/host-checks/index.ts";
import type { ComparedItem } from "../contract.ts";
import { pathsOf, type SitePath } from "./site-path.ts";

/** The files among the paths that a server loads as text. */
export function listTextFiles(paths: readonly SitePath[]): readonly string[] {
  return pathsOf(paths, "config", "loaded", "unit");
}

/**
 * Items that compare a file by content. Debian enables a site or a module by a link, whose target
 * says which one it is.
 */
export function compareWithLink(name: string): ComparedItem[] {
  const file: ComparedItem = { kind: "file", name };
  const value = readLink(name);
  return value === null ? [file] : [file, { kind: "link", name, value }];
}

/**
 * Items that compare certificates by digest and keys by their public part, or by the read error.
 */
export function compareTlsFiles(paths: readonly SitePath[]): ComparedItem[] {
  return [
    ...compareCertificates(pathsOf(paths, "certificate")),
    ...pathsOf(paths, "key").map((name): ComparedItem => {
      const read = readKey(name);
      const value =
        read.kind === "read" ? (read.facts.publicKeyDigest ?? "encrypted") : read.reason;
      return { kind: "key", name, value };
    }),
    ...compareTicketKeys(pathsOf(paths, "ticket-key")),
  ];
}

/** Items that compare the keys of TLS tickets by digest. As keys they are never shown. */
function compareTicketKeys(paths: readonly string[]): ComparedItem[] {
  return [...new Set(paths)].map((name): ComparedItem => {
    try {
      const digest = createHash("sha256").update(readFileSync(name)).digest("hex");
      return { kind: "key", name, value: `sha256:${digest.slice(0, 32)}` };
    } catch (error) {
      const code = codeOf(error);
      return { kind: "key", name, value: code === "ENOENT" ? "" : `cannot be read: ${code}` };
    }
  });
}

/** Items that compare certificate files by digest, or by the read error; each file once. */
function compareCertificates(paths: readonly string[]): ComparedItem[] {
  return [...new Set(paths)].map((name): ComparedItem => {
    const read = readCertificates(name);
    const value = read.kind === "read" ? read.facts.digest : read.reason;
    return { kind: "certificate", name, value };
  });
}

/** Settings of kernel and systemd that should be the same on both nodes for a listening server. */
export function compareHost(units: readonly string[]): ComparedItem[] {
  const sysctls = NONLOCAL_BIND_SYSCTLS.flatMap((name): ComparedItem[] => {
    const value = readSysctl(name);
    return value === null ? [] : [{ kind: "sysctl", name, value }];
  });
  return [
    ...sysctls,
    ...units.map((name): ComparedItem => ({ kind: "unit", name, value: readUnitState(name) })),
  ];
}
