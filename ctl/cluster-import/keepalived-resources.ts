/** Translates the addresses and the checks of keepalived into resources. */
import type { NameValues, Primitive, ResourceAgentName } from "../../agent/core/model/index.ts";
import { addressFamily } from "../../base/index.ts";
import { badOldConfig, type FileReading, NO_EQUIVALENT } from "./old-cluster.ts";
import { allOf, type Statement, valueIn } from "./parse-keepalived.ts";

const MONITOR_MS = 10_000;
const SERVER_NAME = /(?<![a-z])(?:haproxy|nginx|httpd|apache)(?![a-z])/g;
/** Options of an address, and the parameters of IPaddr2 for them. */
const PARAMETERS: ReadonlyMap<string, string> = new Map([
  ["dev", "nic"],
  ["brd", "broadcast"],
  ["broadcast", "broadcast"],
  ["label", "iflabel"],
]);

export function makePrimitive(
  id: string,
  agent: ResourceAgentName,
  parameters: NameValues = {},
): Primitive {
  const monitor = { id: `${id}-monitor`, name: "monitor", intervalMs: MONITOR_MS };
  const operations = [{ ...monitor, timeoutMs: null, options: {} }];
  return { kind: "primitive", id, agent, parameters, meta: {}, operations };
}

/** The agent of the server that a `vrrp_script` or `vrrp_track_process` names; null: none. */
export function serverOf(check: Statement): ResourceAgentName | null {
  const commands = [...allOf(check, "script"), ...allOf(check, "process")];
  // The last word says most: the name comes first, and a folder before its file.
  const words = [check, ...commands].flatMap(({ values }) => values);
  const name = words.join(" ").toLowerCase().match(SERVER_NAME)?.at(-1);
  if (name === undefined) return null;
  const provider = name === "haproxy" ? "lb" : "heartbeat";
  return { standard: "ocf", provider, type: name === "httpd" ? "apache" : name };
}

/** The parameters of IPaddr2 for one entry of `virtual_ipaddress`. */
export function readAddress(
  { lines, problems }: FileReading,
  instance: Statement,
  { keyword, values, line, place }: Statement,
): NameValues {
  const [ip = "", given] = keyword.split("/");
  const bits = ip.includes(":") ? 128 : 32;
  // Without a length keepalived makes a host address; IPaddr2 would take that of the subnet.
  const length = given ?? String(bits);
  if (addressFamily(ip) === null || !/^\d+$/.test(length) || Number(length) > bits) {
    problems.push(badOldConfig(place, keyword, "must be ADDRESS or ADDRESS/LENGTH"));
  }
  const nic = valueIn(instance, "interface");
  const parameters = new Map([
    ["ip", ip],
    ["cidr_netmask", length],
  ]);
  if (nic !== undefined) parameters.set("nic", nic);
  const others: string[] = [];
  for (let at = 0; at < values.length; at++) {
    const word = values[at] ?? "";
    const name = PARAMETERS.get(word);
    if (word === "noprefixroute") parameters.set(word, "true");
    else if (name === undefined) others.push(word);
    // IPaddr2 puts the interface before a label.
    else parameters.set(name, (values[++at] ?? "").replace(name === "iflabel" ? /^.*:/ : /^/, ""));
  }
  if (addressFamily(values[0] ?? "") !== null) {
    problems.push(badOldConfig(place, values[0] ?? "", "each address needs a line of its own"));
  }
  if (others.length > 0) lines.drop(`${keyword} ${others.join(" ")}`, NO_EQUIVALENT, line);
  return Object.fromEntries(parameters);
}
