/**
 * A cluster that has a bit of everything that monitoring looks at, made with the words of `pcs`, so
 * that Pacemaker and this product can be told to be the same.
 */
import { type Host, VIRTUAL_IP } from "../../index.ts";
import { must, run, until } from "../pair.ts";

const PORT = 9664;
const SPARE_FILE = "/run/spare.state";

/** Nothing runs before all is configured, so that each resource starts where it stays. */
const COMMANDS = [
  "pcs property set stonith-enabled=false no-quorum-policy=ignore stop-all-resources=true",
  "pcs resource defaults update migration-threshold=1",
  `pcs resource create virtual_ip ocf:heartbeat:IPaddr2 ip=${VIRTUAL_IP} nic=eth0` +
    " cidr_netmask=32 op monitor interval=30s",
  "pcs resource create webserver ocf:heartbeat:apache configfile=/etc/httpd/conf/httpd.conf" +
    ' statusurl="http://localhost/server-status" op monitor interval=30s',
  `pcs resource create spare ocf:pacemaker:Dummy state=${SPARE_FILE}` +
    " op monitor interval=1s meta migration-threshold=5",
  "pcs resource create everywhere ocf:pacemaker:Dummy clone interleave=true",
  "pcs resource create first ocf:pacemaker:Dummy --group both",
  "pcs resource create second ocf:pacemaker:Dummy --group both",
  "pcs resource create idle ocf:pacemaker:Dummy --disabled",
  "pcs constraint colocation add webserver with virtual_ip INFINITY",
  "pcs constraint order virtual_ip then webserver",
  "pcs constraint location virtual_ip prefers ip1=50",
  "pcs constraint location spare avoids ip2=10",
  "pcs constraint location both avoids ip1",
  "pcs constraint location idle prefers ip2",
  "crm_attribute -N ip1 -n rack -v a1",
  "pcs resource unmanage idle",
  "pcs property set stop-all-resources=false",
] as const;

/** Makes the cluster. `call` says how a host's shell finds the tools. */
export async function makeWatched(host: Host, call: (line: string) => string): Promise<void> {
  for (const line of COMMANDS) await must(host, call(line));
  await must(host, call("crm_resource --wait"));
}

/** Lets `spare` fail once on its node, which starts it again there. */
export async function failSpare(host: Host, call: (line: string) => string): Promise<void> {
  await must(host, `rm ${SPARE_FILE}`);
  await until("the failure is counted", async () => {
    const { stdout } = await run(host, call("crm_mon -1f"));
    return /spare: .*fail-count=1/.test(stdout) ? { value: true, why: "" } : { why: stdout };
  });
  await must(host, call("crm_resource --wait"));
}

/**
 * The metrics of `ha_cluster_exporter` about the cluster, one a line, from the tools in a folder of
 * the host.
 */
export async function readMetrics(host: Host, tools: string): Promise<readonly string[]> {
  const child = host.spawn("ha_cluster_exporter", [
    `--web.listen-address=127.0.0.1:${PORT}`,
    `--crm-mon-path=${tools}/crm_mon`,
    `--cibadmin-path=${tools}/cibadmin`,
    `--corosync-cfgtoolpath-path=${tools}/corosync-cfgtool`,
    `--corosync-quorumtool-path=${tools}/corosync-quorumtool`,
  ]);
  try {
    const page = await until("the exporter answers", async () => {
      const { status, stdout, stderr } = await run(host, `curl -sS localhost:${PORT}/metrics`);
      return status === 0 ? { value: stdout, why: "" } : { why: stderr };
    });
    return page.split("\n").filter((line) => line.startsWith("ha_cluster_"));
  } finally {
    child.kill();
  }
}
