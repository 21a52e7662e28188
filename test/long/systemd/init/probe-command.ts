/** A name server with the `probe_command` of the recipe, judged by the answers that clients get. */
import assert from "node:assert/strict";
import { VIRTUAL_IP } from "../../../lab/guide-commands.ts";
import type { InitCase } from "./init-cases.ts";
import { installing, SITE } from "./other-servers.ts";
import { SERVER_TABLE } from "./server-table.ts";
import { expectRelease, keepAsking, setUp } from "./table-cases.ts";
import { type Hosts, INIT, must, secretOf, type } from "./two-hosts.ts";
import { commandsOf, findRoles } from "./unit-cases.ts";

const ROW = SERVER_TABLE.find(({ name }) => name === "dnsmasq") ?? assert.fail("no dnsmasq");
const DEPLOY = "lbctl resource deploy webserver --yes";
/** The server starts and listens with this change, and no longer knows the name. */
const BREAK = `sed -i s/=${SITE}/=typo.${SITE}/ ${ROW.edited}`;
const REPAIR = `sed -i s/=typo./=/ ${ROW.edited}`;

export const PROBE_COMMAND: InitCase = {
  name: "probe-command",
  promise: "dig stops a change on the standby that would cost clients their answers",
  run: async (hosts) => {
    try {
      return await deployWithProbe(hosts);
    } finally {
      const line = `lbctl cluster destroy --yes; ${ROW.remove}`;
      for (const one of hosts.both.toReversed()) await one.run(["sh", "-c", line]);
    }
  },
};

async function deployWithProbe(hosts: Hosts): Promise<string> {
  const { ip1, ip2 } = hosts;
  await setUp(hosts, ROW);
  const secret = secretOf(await must(hosts, ip1, `${INIT} --server ${ROW.unit}`));
  await must(hosts, ip2, "lbctl join -", secret);
  await ip1.must(["sh", "-ec", installing("bind9-dnsutils")]);
  for (const line of commandsOf("Test a server without a page"))
    await must(hosts, ip1, line.replace("shop.example.com", SITE));
  const refused = async (line: string, says: RegExp): Promise<void> => {
    const { status, said } = await type(hosts, ip1, line);
    assert.equal(status, 1);
    assert.match(said, says);
  };
  const end = keepAsking(ROW.ask, VIRTUAL_IP);
  try {
    await refused(`${BREAK}; ${DEPLOY}`, /ip2 cannot run probe_command dig.* Nothing was changed/);
    await ip2.must(["sh", "-ec", installing("bind9-dnsutils")]);
    await refused(DEPLOY, /probe_command fails with the new files on ip2: dig no longer prints/);
    assert.equal((await findRoles(hosts))[0], ip1);
    const good = await must(hosts, ip1, `${REPAIR}; sed -i '${ROW.edit}' ${ROW.edited}; ${DEPLOY}`);
    assert.equal(good.said.match(/probe_command has passed/g)?.length, 2);
    await expectRelease(hosts, ROW, "two");
  } finally {
    await end();
  }
  const { served, faults } = await end();
  assert.deepEqual(faults, []);
  const forced = await must(hosts, ip1, `${BREAK}; ${DEPLOY} --force`);
  assert.match(forced.said, /Warning: probe_command fails/);
  assert.notEqual(await ROW.ask(VIRTUAL_IP), "two", "the change does break the answers");
  return `0 of ${served} queries failed`;
}
