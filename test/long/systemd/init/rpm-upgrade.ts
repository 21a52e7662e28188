/** The rolling upgrade by dnf, from the RPM that `--older` names, and the way back. */
import assert from "node:assert/strict";
import { VIRTUAL_IP } from "../../../lab/guide-commands.ts";
import type { Machine } from "../machine.ts";
import { statusOn } from "../pair.ts";
import { startClient } from "./balancers.ts";
import { type InitCase, prepare } from "./init-cases.ts";
import { type Hosts, INIT, must, secretOf, untilReady } from "./two-hosts.ts";

const OLDER = "/packages/released/lb-cluster-[0-9]*.rpm";
const PRESENT = "/packages/lb-cluster-[0-9]*.rpm";

export const RPM_UPGRADE: InitCase = {
  name: "rpm-upgrade",
  promise: "a pair of an older release is upgraded and goes back, and no request fails",
  run: upgradeAndReturn,
};

async function upgradeAndReturn(hosts: Hosts): Promise<string> {
  const { ip1, ip2, both } = hosts;
  for (const machine of both) await must(hosts, machine, `dnf downgrade -qy ${OLDER}`);
  await prepare(hosts, "httpd");
  await must(hosts, ip2, "lbctl join -", secretOf(await must(hosts, ip1, INIT)));
  await untilReady(hosts);
  const end = startClient(VIRTUAL_IP);
  for (const machine of [ip2, ip1]) await replace(hosts, machine, "upgrade", PRESENT);
  for (const machine of [ip2, ip1]) await replace(hosts, machine, "downgrade", OLDER);
  const { requests, failed } = await end();
  assert.deepEqual(failed, []);
  return `0 of ${requests} requests failed`;
}

async function replace(hosts: Hosts, machine: Machine, verb: string, file: string): Promise<void> {
  const before = (await statusOn(machine)).release;
  await must(hosts, machine, `dnf ${verb} -qy ${file}`);
  await untilReady(hosts);
  const version = await machine.must(["sh", "-c", `rpm -qp --queryformat '%{VERSION}' ${file}`]);
  const { release } = await statusOn(machine);
  assert.notEqual(release, before, "the two packages have the same version");
  assert.equal(release, version.trim());
}
