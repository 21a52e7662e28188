/** What keeps two nodes apart that do not hear each other; the rules are stricter with it. */
import { type Host, type Lab, openPowerSwitches } from "../lab/index.ts";
import { DEVICE, Etcd } from "../lab/pair/etcd.ts";
import { must } from "../lab/pair/pair.ts";

/** What there is. */
export const PROTECTIONS = ["nothing", "fencing", "witness"] as const;

/** One of them. */
export type Protection = (typeof PROTECTIONS)[number];

const CLIENT = "192.168.33.1";

/** Sets it up for a pair that runs, which then takes a moment to be well again; returns its end. */
export async function protect(
  lab: Lab,
  protection: Protection,
  revive: (host: Host) => Promise<void>,
): Promise<() => Promise<void>> {
  switch (protection) {
    case "nothing":
      return async () => {};
    case "fencing":
      return fence(lab, revive);
    case "witness":
      return watchOver(lab);
  }
}

async function fence(
  lab: Lab,
  revive: (host: Host) => Promise<void>,
): Promise<() => Promise<void>> {
  const [first] = lab.hosts;
  const switches = openPowerSwitches(lab, CLIENT);
  switches.onBoot = revive;
  for (const host of lab.hosts) {
    const words = `power-${host.name} fence_ipmilan ${switches.parametersFor(host)}`;
    await must(first, `lbctl stonith create ${words}`);
  }
  await must(first, "lbctl property set stonith-enabled=true");
  return () => switches.close();
}

async function watchOver(lab: Lab): Promise<() => Promise<void>> {
  const etcd = new Etcd(lab);
  await etcd.open();
  await Promise.all(lab.hosts.map((host) => must(host, "lbctl cluster stop")));
  for (const host of lab.hosts) {
    await etcd.introduce(host);
    await must(host, `lbctl quorum device add ${DEVICE}`);
  }
  await Promise.all(lab.hosts.map((host) => must(host, "lbctl cluster start")));
  return () => etcd.stop();
}
