/** ocf:lb:route, see README.md of this folder. */

import { addressFamily, OCF_STATUS } from "../../base/index.ts";
import { type CommandResult, describeResult, isDone } from "../../linux/command-result.ts";
import {
  describeParameter,
  failed,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentResult,
  SUCCEEDED,
} from "../contract.ts";
import {
  type Reading,
  readWords,
  type SettingsResult,
  settingsUnlessRefused,
  withSettings,
} from "../server-process/read-parameters.ts";
import { describeQuickActions } from "../state-file.ts";

/** Marks the cluster's routes, so that it removes no others. No routing daemon has this number. */
const OWN = ["proto", "76"];
const TYPES = /^(?:unicast|local|blackhole|unreachable|prohibit|throw)$/;
/** Options that tell routes to one destination apart, and that `ip route show` understands. */
const SELECTORS = ["table", "via", "dev", "metric"];

interface Route {
  readonly family: "-4" | "-6";
  readonly words: readonly string[];
  /** The words with which `ip route show` finds it. */
  readonly selector: readonly string[];
}

/** The resource agent for a route that follows an address. */
export const ROUTE_AGENT: ResourceAgent = {
  metadata: {
    standard: "ocf",
    provider: "lb",
    type: "route",
    version: "1.0",
    shortDescription: "Manages a route",
    longDescription: "Adds a route on the host where it runs. Put it in a group after the address.",
    parameters: [
      describeParameter("route", "The route", {
        isRequired: true,
        longDescription: "As for ip route add, such as 198.51.100.0/24 via 192.0.2.1 table 100.",
      }),
    ],
    actions: describeQuickActions(2000).filter(({ name }) => name !== "reload"),
  },
  start: withSettings(readRoute, start),
  stop: withSettings(readRoute, stop),
  proveStopped: withSettings(readRoute, (context, route) => find(context, route, OWN)),
  monitor: withSettings(readRoute, monitor),
  repair: withSettings(readRoute, start),
  validate: withSettings(readRoute, async () => SUCCEEDED),
};

/** `prepend` puts it before a route of the host to the same destination, and replaces none. */
async function start(context: ResourceAgentContext, route: Route): Promise<ResourceAgentResult> {
  const result = await change(context, "prepend", route);
  const isThere = result.kind === "exited" && result.stderr.includes("File exists");
  return isDone(result) || isThere ? SUCCEEDED : refused(route, result);
}

async function stop(context: ResourceAgentContext, route: Route): Promise<ResourceAgentResult> {
  const result = await change(context, "delete", route);
  if (isDone(result)) return SUCCEEDED;
  const left = await find(context, route, OWN);
  return left.status === OCF_STATUS.notRunning ? SUCCEEDED : refused(route, result);
}

/** The kernel keeps only one of two equal IPv6 routes, so another's will do while it is started. */
function monitor(context: ResourceAgentContext, route: Route): Promise<ResourceAgentResult> {
  return find(context, route, context.isProbe ? OWN : []);
}

function change(context: ResourceAgentContext, verb: string, { family, words }: Route) {
  // All words after the first `nexthop` describe next hops.
  const at = words.includes("nexthop") ? words.indexOf("nexthop") : words.length;
  return context.run("ip", [family, "route", verb, ...words.toSpliced(at, 0, ...OWN)]);
}

async function find(context: ResourceAgentContext, route: Route, more: readonly string[]) {
  const result = await context.run("ip", [
    route.family,
    "route",
    "show",
    ...route.selector,
    ...more,
  ]);
  if (result.kind !== "exited") return refused(route, result);
  // `ip` fails for a table or an interface that does not exist, and then neither does the route.
  if (result.stdout.trim() !== "") return SUCCEEDED;
  return failed(OCF_STATUS.notRunning, `route "${route.words.join(" ")}": not there`);
}

function refused({ words }: Route, result: CommandResult): ResourceAgentResult {
  return failed(OCF_STATUS.error, `route "${words.join(" ")}": ${describeResult(result)}`);
}

function readRoute(context: ResourceAgentContext): SettingsResult<Route> {
  const reading: Reading = { context, problems: [] };
  const words = readWords(reading, "route");
  const target = words[TYPES.test(words[0] ?? "") ? 1 : 0] ?? "";
  const refuse = (expected: string) =>
    reading.problems.push(`route "${words.join(" ")}": expected ${expected}`);
  if (target !== "default" && addressFamily(target.replace(/\/\d+$/, "")) === null) {
    refuse("a destination first, such as 198.51.100.0/24 or default");
  }
  if (words.some((word) => /^proto(?:col)?$/.test(word))) refuse("no protocol");
  const own = words.includes("nexthop") ? words.slice(0, words.indexOf("nexthop")) : words;
  const options = own.flatMap((word, at) =>
    SELECTORS.includes(word) ? own.slice(at, at + 2) : [],
  );
  const isV6 = words.some((word) => word.includes(":") && addressFamily(word.split("/")[0] ?? ""));
  const selector = ["exact", target, ...options];
  return settingsUnlessRefused({ family: isV6 ? "-6" : "-4", words, selector }, reading);
}
