import { monotonicMs } from "../../lab/index.ts";
import { mustShow } from "../cluster.ts";
import { lbctl, observe } from "./context.ts";
import { type FaultScenario, HANDOVER } from "./scenario.ts";

/** The nftables table with which a scenario closes a port. */
export const TABLE = "inet drill";
const CONFIG = "/etc/httpd/conf/httpd.conf";
const ERRORS = [
  "LoadModule alias_module modules/mod_alias.so",
  "RedirectMatch 503 ^/(?!server-status)",
];
const RELOAD = "kill -USR1 $(cat /run/httpd/httpd.pid)";
/** The client of the lab. */
const GATEWAY = "192.168.33.1";

type Part = "active" | "passive";

/** Shell commands. */
interface Fault {
  readonly plant: string;
  readonly undo: string;
}

/** A firewall rule closes port 80 of the active host, which is otherwise well. */
export const portClosed = closing("firewall closes port 80", "active", "");

/** The same rule spares the other host, so only the kernel's counts of real clients show it. */
export const clientsDropped = closing(
  "firewall drops only clients",
  "active",
  "ip saddr != { 192.168.33.18, 192.168.33.19 }",
);

/** The standby has the rule: clients must not notice, and nothing must move. */
export const standbyClosed = closing("firewall blocks the standby", "passive", "");

/** The active host's server answers 503 after a reload, and its status page stays well. */
export const answersErrors: FaultScenario = {
  ...breaking("httpd answers 503", "active", {
    plant: `printf '%s\\n' ${ERRORS.map((line) => `'${line}'`).join(" ")} >>${CONFIG}; ${RELOAD}`,
    undo: `sed -i '/alias_module\\|^RedirectMatch 503/d' ${CONFIG}; ${RELOAD}`,
  }),
  needs: { kind: "namespaces", why: "it edits the files of the lab's httpd" },
};

const lost = breaking("default route lost", "active", { plant: "ip route del default", undo: ":" });

/** The client is on the link and misses nothing, so nothing must move. */
export const routeLost: FaultScenario = {
  ...lost,
  service: "stays",
  needs: { kind: "namespaces", why: "it changes the default route" },
  async act(context, parts) {
    for (const host of [parts.active, parts.passive]) {
      await mustShow(host, `ip route replace default via ${GATEWAY}`, context);
    }
    // The lab's hosts have no gateway of their own, and each looks for one now and then.
    await observe(context, { ms: 9_000 });
    return lost.act(context, parts);
  },
  async restore(context, parts) {
    await mustShow(parts.passive, "ip route del default", context);
    await lost.restore(context, parts);
  },
};

function closing(title: string, part: Part, match: string): FaultScenario {
  const rule = `iif != lo ${match} tcp dport 80 drop`;
  const chain = `chain input { type filter hook input priority 0; ${rule}; }`;
  const plant = `nft 'table ${TABLE} { ${chain}; }'`;
  return breaking(title, part, { plant, undo: `nft delete table ${TABLE}` });
}

function breaking(title: string, part: Part, { plant, undo }: Fault): FaultScenario {
  return {
    kind: "fault",
    title,
    ...(part === "active" ? { service: "moves", whyTwoOwners: HANDOVER } : { service: "stays" }),
    async act(context, parts) {
      const faultAt = monotonicMs();
      await mustShow(parts[part], plant, context);
      await observe(context, { ms: 3_000 });
      await lbctl(context, parts.passive, ["status", "wait"]);
      // The end of the handover may cut connections: the run ends when clients are served again.
      await observe(context, { ms: 0 });
      return { faultAt, countFrom: "client", untilAt: monotonicMs(), notes: [] };
    },
    async restore(context, parts) {
      await mustShow(parts[part], undo, context);
      // The watch would avoid the host for a time that doubles with each run.
      for (const mode of ["off", "move"]) {
        await lbctl(context, parts.passive, ["property", "set", `service-watch=${mode}`]);
      }
    },
  };
}
