/** The settings that decide how a member of a balancer is checked, and whether it takes orders. */
import { resolve } from "node:path";
import { type BackendCheck, type DirectRoute, groupBy } from "../../base/index.ts";
import { readText } from "../../linux/host-checks/index.ts";
import { findTargets } from "../../linux/web-checks/index.ts";
import { parseServerTimeMs } from "../server-process/server-runtime.ts";
import type { Member } from "./balancers.ts";
import type { Directive } from "./directives.ts";
import { hostOf } from "./site-paths.ts";

/** httpd's default of `hcinterval`. */
const CHECK_INTERVAL = "30";
/** Time for the last check to begin and to end. */
const CHECK_MARGIN_MS = 3000;

/** What the files say about one member. */
export interface MemberSettings {
  readonly check: BackendCheck | null;
  readonly isTls: boolean;
  readonly weight: number;
  readonly set: number;
  readonly route: string;
  readonly redirect: string;
  readonly isStandby: boolean;
  readonly obstacle: string | null;
  readonly harm: string | null;
}

/** Makes a function that gives the settings of a member. */
export function openMemberSettings(lines: readonly Directive[]) {
  const templates = new Map(
    lines.filter(({ name }) => name === "proxyhctemplate").map(({ args }) => [args[0], args]),
  );
  const ofBalancers = groupBy(
    lines.filter(({ name }) => /^proxy(?:set|pass|passmatch)$/.test(name)),
    (line) => {
      const words = [...line.args, ...line.sections.flatMap(({ args }) => args)];
      return /balancer:\/\/([^/\s$]+)/i.exec(words.join(" "))?.[1]?.toLowerCase() ?? "";
    },
  );
  return ({ line, balancer }: Member): MemberSettings => {
    const own = [...(templates.get(settingOf(line.args, "hctemplate")) ?? []), ...line.args];
    const shared = [
      ...line.sections.flatMap(({ args }) => args),
      ...(ofBalancers.get(balancer) ?? [])
        .filter((one) => [hostOf(line), ""].includes(hostOf(one)) || hostOf(line) === "")
        .flatMap(({ args }) => args),
    ];
    const method = settingOf(own, "hcmethod")?.toUpperCase() ?? "NONE";
    const intervalMs = parseServerTimeMs(settingOf(own, "hcinterval") ?? CHECK_INTERVAL, "s");
    const lagMs = intervalMs * Number(settingOf(own, "hcfails") ?? 1) + CHECK_MARGIN_MS;
    const flags = settingOf(own, "status")?.replace(/-[^+]*/g, "") ?? "";
    return {
      check: ["NONE", "TCP"].includes(method) ? null : { kind: "running", lagMs },
      isTls: line.args.some((word) => /^(?:https|wss|h2):/i.test(word)),
      weight: Number(settingOf(own, "loadfactor")) || 1,
      set: Number(settingOf(own, "lbset")) || 0,
      route: settingOf(own, "route") ?? "",
      redirect: settingOf(own, "redirect") ?? "",
      isStandby: /[HR]/i.test(flags),
      obstacle: /^none$/i.test(settingOf(shared, "nonce") ?? "")
        ? `with "nonce=None" the balancer-manager ignores every change; remove that setting`
        : null,
      harm: /^on$/i.test(settingOf(shared, "nofailover") ?? "")
        ? 'with "nofailover=On" its sessions get errors'
        : null,
    };
  };
}

/** The lines that may keep this host from the manager of their virtual host. */
export function listBarriers(lines: readonly Directive[]): readonly Directive[] {
  return lines.filter((line) =>
    /^(?:sslverifyclient require|remoteipproxyprotocol on|secruleengine on|redirect.*)$/i.test(
      `${line.name} ${line.args[0]}`,
    ),
  );
}

/** The first of them that applies to a virtual host; null: none does. */
export function findBarrier(barriers: readonly Directive[], id: string): string | null {
  const found = barriers.find((line) => [id, ""].includes(hostOf(line)));
  if (found === undefined) return null;
  const [shown = "Redirect"] = ["SSLVerifyClient", "RemoteIPProxyProtocol", "SecRuleEngine"].filter(
    (name) => name.toLowerCase() === found.name,
  );
  return `${shown === "SecRuleEngine" ? "ModSecurity's " : ""}${shown} at ${found.place}`;
}

/** The lines that pass requests on without a balancer, also by a map or a variable. */
export function listRoutes(lines: readonly Directive[], root: string): readonly DirectRoute[] {
  const passing = lines.flatMap((line) => {
    const { name, args } = line;
    if (name === "rewriterule") {
      const isProxied = /[[,]\s*(?:P|proxy)\s*[,\]]/i.test(args[2] ?? "");
      return isProxied ? [{ line, shown: "RewriteRule", target: args[1] ?? "" }] : [];
    }
    const shown = PASSING.get(name);
    const target = args.findLast((word) => /^[^=]*(?::\/\/|unix:)|^\$\{/.test(word));
    return shown === undefined || target === undefined ? [] : [{ line, shown, target }];
  });
  const targets = passing.map(({ target }) => target).join(" ");
  // A condition, an earlier rule or a variable can carry the value of any map to such a target.
  const takesAnyMap = passing.some(({ target }) => COMPUTED_HOST.test(target));
  const maps = lines.flatMap((line) => {
    const [name, source = ""] = line.args;
    const file = /^(?:txt|rnd):(.*)/.exec(source)?.[1];
    if (line.name !== "rewritemap" || file === undefined) return [];
    if (!takesAnyMap && !targets.includes(`\${${name}:`)) return [];
    return [...readText(resolve(root, file)).matchAll(/^[^\s#]\S*[ \t]+(\S+)/gm)].map(
      ([, target = ""]) => ({ line, shown: "RewriteMap", target }),
    );
  });
  const variables = lines
    .filter(({ name }) => name.startsWith("setenv") || name === "rewriterule")
    .flatMap((line) => {
      const words = line.name === "setenv" ? line.args.join("=") : line.args.slice(1).join(" ");
      return [...words.matchAll(/(?:^|[ [,])(?:E=|env=)?(\w+)[=:]([^\s,\]]+)/g)]
        .filter(([, name]) => targets.includes(`${name}}`))
        .map(([, , target = ""]) => ({ line, shown: "the variable", target }));
    });
  return [...passing, ...maps, ...variables].flatMap(({ line, shown, target }) =>
    /^(?:proxy:)?balancer:/i.test(target)
      ? []
      : findTargets(target).map((one) => ({ ...one, text: `${shown} at ${line.place}` })),
  );
}

/** A target whose host begins with a back-reference or a variable. */
const COMPUTED_HOST = /^(?:proxy:)?(?!balancer:)(?:\w+:\/\/)?(?:[%$]\d|%\{ENV:|\$\{\w+\})/i;

const PASSING = new Map(
  ["ProxyPass", "ProxyPassMatch", "ProxyRemote", "ProxyRemoteMatch", "SetHandler"].map((name) => [
    name.toLowerCase(),
    name,
  ]),
);

function settingOf(words: readonly string[], name: string): string | undefined {
  return words
    .findLast((word) => word.toLowerCase().startsWith(`${name}=`))
    ?.slice(name.length + 1);
}
