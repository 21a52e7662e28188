/** A pair of corosync and Pacemaker with nginx, to compare with. */
import { type Host, type Lab, VIRTUAL_IP } from "../lab/index.ts";
import { must, run, untilTrue } from "../lab/pair/pair.ts";
import { prepareHosts, startDaemons, startOldDaemons } from "../long/old-pair/old-pair.ts";

export interface PacemakerSettings {
  readonly tokenMs: number;
  readonly monitorSec: number;
  /** True: nginx runs on both hosts, and only the address moves. */
  readonly isCloned: boolean;
}

/** corosync's default token, and the resources of the usual guide for a pair of balancers. */
export const AS_IN_THE_GUIDE = { tokenMs: 3000, monitorSec: 30, isCloned: false };
export const TUNED = { tokenMs: 1000, monitorSec: 1, isCloned: true };

export async function startPacemaker(lab: Lab, settings: PacemakerSettings): Promise<void> {
  const [first, second] = lab.hosts;
  await prepareHosts({ lab });
  await startOldDaemons({ lab, first, second }, { tokenMs: settings.tokenMs, linkCount: 1 });
  for (const line of listCommands(settings)) await must(first, line);
  await untilSettled(lab, settings);
}

/** After a host was switched on again, or its server was killed. */
export async function revivePacemaker(
  { lab, settings }: { readonly lab: Lab; readonly settings: PacemakerSettings },
  host: Host,
  fault: "crash" | "server",
): Promise<void> {
  if (fault === "crash") {
    await prepareHosts({ lab });
    await startDaemons(host, await must(lab.peerOf(host), "cat /etc/corosync/corosync.conf"));
  } else await must(host, "pcs resource cleanup");
  await untilSettled(lab, settings);
}

function listCommands({ monitorSec, isCloned }: PacemakerSettings): readonly string[] {
  const monitor = `op monitor interval=${monitorSec}s`;
  const address = `ocf:heartbeat:IPaddr2 ip=${VIRTUAL_IP} nic=eth0 cidr_netmask=32`;
  const server = "ocf:heartbeat:nginx configfile=/etc/nginx/nginx.conf";
  return [
    "pcs property set stonith-enabled=false no-quorum-policy=ignore",
    "pcs resource defaults update migration-threshold=1",
    `pcs resource create virtual_ip ${address} ${monitor}`,
    `pcs resource create webserver ${server} ${monitor} meta migration-threshold=10`,
    ...(isCloned
      ? [
          "pcs resource clone webserver",
          "pcs constraint colocation add virtual_ip with webserver-clone",
        ]
      : [
          "pcs constraint colocation add webserver with virtual_ip INFINITY",
          "pcs constraint order virtual_ip then webserver",
        ]),
  ];
}

async function untilSettled({ hosts }: Lab, { isCloned }: PacemakerSettings): Promise<void> {
  await untilTrue("both nodes of Pacemaker are online, and the resources run", async () => {
    const { stdout } = await run(hosts[0], "crm_mon --output-as=xml");
    const count = (pattern: RegExp) => stdout.match(pattern)?.length ?? 0;
    const started = count(/<resource [^>]*role="Started"[^>]*failed="false"/g);
    return count(/<node [^>]*online="true"/g) === 2 && started === (isCloned ? 3 : 2);
  });
  await must(hosts[0], "crm_resource --wait");
}
