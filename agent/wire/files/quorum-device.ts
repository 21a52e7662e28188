/** The witness in `cluster.yaml`: `quorum.device`, in the words of `lbctl quorum device add`. */
import { addressFamily, canonicalJson, digestText } from "../../../base/index.ts";
import type { ClusterConfig, Problem, WitnessConfig } from "../../core/model/index.ts";
import { FileCheck } from "./file-check.ts";

/** The allowed fields of `quorum.device`. */
export const DEVICE_FIELDS = [
  "model",
  "host",
  "cafile",
  "certfile",
  "keyfile",
  "user",
  "passwordfile",
] as const;

const MODELS = ["etcd", "gateway"] as const;
const ETCD_PORT = "2379";
const HOSTS_MAX = 9;
const PAIR_DIGITS = 8;

/** An id that distinguishes a pair from others of the same name in the same store. */
export function witnessPair({ clusterName, nodes }: ClusterConfig): string {
  const digest = digestText(canonicalJson([clusterName, nodes]));
  return `${clusterName}-${digest.slice(0, PAIR_DIGITS)}`;
}

/** Checks the fields of a witness that were given on a command line. */
export function checkDevice(
  fields: Readonly<Record<string, unknown>>,
): WitnessConfig | readonly Problem[] {
  const check = new FileCheck();
  const witness = parseDevice(check, fields);
  return witness === null || check.problems.length > 0 ? check.problems : witness;
}

/** Reads `quorum.device`; null when it is absent. Problems are recorded in `check`. */
export function parseDevice(check: FileCheck, value: unknown): WitnessConfig | null {
  if (value === undefined) return null;
  const path = "quorum.device";
  const fields = check.fields(path, value, DEVICE_FIELDS);
  const model = check.choice(`${path}.model`, fields["model"], MODELS);
  const hosts = parseHosts(check, fields["host"], model);
  const file = (name: string): string | null => parseFile(check, `${path}.${name}`, fields[name]);
  const witness = {
    model,
    hosts,
    caFile: file("cafile"),
    certFile: file("certfile"),
    keyFile: file("keyfile"),
    user: fields["user"] === undefined ? null : check.text(`${path}.user`, fields["user"]),
    passwordFile: file("passwordfile"),
  };
  checkPairs(check, path, witness);
  if (model === "gateway") refuseMore(check, fields);
  return witness;
}

function parseHosts(
  check: FileCheck,
  host: unknown,
  model: WitnessConfig["model"],
): readonly string[] {
  const path = "quorum.device.host";
  const example = model === "gateway" ? "192.0.2.1" : "https://192.0.2.30:2379";
  const given: readonly unknown[] = Array.isArray(host) ? host : host === undefined ? [] : [host];
  if (given.length < 1 || given.length > HOSTS_MAX) {
    const expected = `must name 1 to ${HOSTS_MAX} addresses, such as ${example}`;
    check.refuse(path, given.length === 0 ? "nothing" : `${given.length}`, expected);
  }
  if (model === "etcd") return given.map((each) => parseHost(check, path, each));
  for (const each of given) {
    if (addressFamily(String(each)) !== null) continue;
    check.refuse(path, String(each), `must be an IPv4 or IPv6 address, such as ${example}`);
  }
  return given.map(String);
}

/** Refuses all other fields for a gateway, which is only pinged. */
function refuseMore(check: FileCheck, fields: Readonly<Record<string, unknown>>): void {
  for (const name of Object.keys(fields)) {
    if (name === "model" || name === "host") continue;
    check.refuse(`quorum.device.${name}`, "a value", "is only for model etcd");
  }
}

/** The device's lines below `quorum:`. */
export function renderDevice(witness: WitnessConfig): readonly string[] {
  const { model, hosts, caFile, certFile, keyFile, user, passwordFile } = witness;
  const more = {
    cafile: caFile,
    certfile: certFile,
    keyfile: keyFile,
    user,
    passwordfile: passwordFile,
  };
  return [
    "  # The witness: it decides which node may serve when they hear nothing of each other. The",
    "  # files are read on each host; no secret stands here.",
    "  device:",
    `    model: ${model}`,
    `    host: [${hosts.map((host) => JSON.stringify(host)).join(", ")}]`,
    ...Object.entries(more).flatMap(([name, value]) =>
      value === null ? [] : [`    ${name}: ${JSON.stringify(value)}`],
    ),
  ];
}

function parseHost(check: FileCheck, path: string, value: unknown): string {
  const text = String(value);
  const url = URL.canParse(text) ? new URL(text) : null;
  const isPlain =
    url?.protocol === "https:" && [url.username, url.search, url.hash].every((part) => part === "");
  if (url === null || !isPlain || url.pathname !== "/") {
    // A password in it must not be repeated.
    const shown = text.includes("@") ? "an address with a user" : text;
    check.refuse(path, shown, "must be an address such as https://192.0.2.30:2379");
    return text;
  }
  // `URL` drops the port 443, because it is the default of https.
  const fallback = /:443\/?$/.test(text) ? "443" : ETCD_PORT;
  return `https://${url.hostname}:${url.port || fallback}`;
}

function parseFile(check: FileCheck, path: string, value: unknown): string | null {
  if (value === undefined) return null;
  const text = check.text(path, value);
  if (text !== "" && !text.startsWith("/")) check.refuse(path, text, "must be an absolute path");
  return text;
}

/** Refuses a setting that is of no use without another one. */
function checkPairs(check: FileCheck, path: string, witness: WitnessConfig): void {
  const { certFile, keyFile, user, passwordFile } = witness;
  const rows = [
    ["certfile", certFile, "keyfile", keyFile],
    ["user", user, "passwordfile", passwordFile],
  ] as const;
  for (const [first, one, second, other] of rows) {
    if ((one === null) === (other === null)) continue;
    const [lacks, has] = one === null ? [first, second] : [second, first];
    check.refuse(`${path}.${lacks}`, "nothing", `is needed with ${has}`);
  }
}
