/** Programs that others made for Pacemaker, on a pair with the names of Pacemaker's tools. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { fetchFile } from "../../../host/packaging/fetched-file.ts";
import { repositoryRoot } from "../../index.ts";
import { formPair, must, openPair, type Pair, run, untilQuiet, untilTrue } from "../pair.ts";
import { startEachTestSettled } from "../starting-state.ts";
import { failSpare, makeWatched, readMetrics } from "./watched-pair.ts";

const TOOLS = join(repositoryRoot(), "packaging/pacemaker-tools");
const call = (line: string) => `PATH=${TOOLS}:$PATH; ${line}`;

suite("pair: programs made for Pacemaker", function () {
  this.timeout(400_000);
  let pair: Pair;

  suiteSetup(async () => {
    pair = await openPair();
    await formPair(pair);
    await makeWatched(pair.first, call);
  });
  startEachTestSettled(() => pair);
  suiteTeardown(async () => {
    await pair?.lab.close();
  });

  test("ha_cluster_exporter gives every metric that it gives for Pacemaker", async () => {
    await failSpare(pair.first, call);
    const recorded = readFileSync(join(import.meta.dirname, "pacemaker.metrics"), "utf8");
    const [wanted, found] = [
      recorded.trimEnd().split("\n"),
      await readMetrics(pair.first, TOOLS),
    ].map((lines) => lines.map(withoutChance).sort());
    assert.deepEqual(found, wanted);
  });

  test("Ansible's tasks for pcs make a resource once, and restart the cluster", async () => {
    const { first } = pair;
    const folder = "usr/lib/python3/dist-packages/ansible_collections/community/general";
    const path = `${folder}/plugins/modules/pacemaker_cluster.py`;
    const modules = dirname(fetchFile({ packageName: "ansible", path }));
    const playbook = join(import.meta.dirname, "pcs-tasks.yml");
    const line = `ANSIBLE_LIBRARY=${modules} ansible-playbook -i localhost, ${playbook}`;
    const [made, again] = [await must(first, call(line)), await must(first, call(line))];
    assert.match(made, / changed=2 .* failed=0 /, made);
    assert.match(again, / changed=0 .* failed=0 /, again);
    const restarted = await must(first, call(`${line} --extra-vars state=restart`));
    assert.match(restarted, / changed=1 .* failed=0 /, restarted);
    await untilQuiet(pair);
  });

  test("ClusterMon keeps a page, and calls a program for what happens", async () => {
    const { first } = pair;
    const [page, told, script] = ["/run/page.html", "/run/told", "/run/program"];
    const words = '"$CRM_notify_recipient $CRM_notify_rsc $CRM_notify_task $CRM_notify_desc"';
    const lines = ["#!/bin/sh", `echo ${words} >>${told}`].map((line) => `'${line}'`).join(" ");
    await must(first, `printf '%s\\n' ${lines} >${script} && chmod +x ${script}`);
    const packageName = "pacemaker-resource-agents";
    const path = "usr/lib/ocf/resource.d/pacemaker/ClusterMon";
    const agent = fetchFile({ packageName, path });
    const clusterMon = (operation: string) =>
      run(
        first,
        `export OCF_ROOT=/usr/lib/ocf HA_SBIN_DIR=${TOOLS} OCF_RESKEY_htmlfile=${page};` +
          ` export OCF_RESKEY_pidfile=/run/mon.pid OCF_RESKEY_extra_options="-E ${script} -e me";` +
          call(`${agent} ${operation}`),
      );
    for (const operation of ["start", "monitor"]) {
      const { status, stderr } = await clusterMon(operation);
      assert.equal(status, 0, `${operation}: ${stderr}`);
    }
    const untilIn = (file: string, ...parts: readonly string[]) =>
      untilTrue(`${file} has it`, () => {
        const text = first.readFile(file) ?? "";
        return parts.every((part) => text.includes(part));
      });
    await untilIn(page, "spare");
    await failSpare(first, call);
    await untilIn(told, "me spare monitor not running\n", "me spare start ok\n");
    await untilIn(page, "spare 1s-interval monitor on ip");
    await clusterMon("stop");
    assert.equal((await clusterMon("monitor")).status, 7);
  });

  test("a Nagios plugin for crm_mon is content, and critical about a failed resource", async () => {
    const { first } = pair;
    const packageName = "centreon-plugins";
    const library = fetchFile({ packageName, path: "usr/lib/centreon-plugins" });
    const path = "usr/lib/nagios/plugins/centreon_plugins.pl";
    const program = fetchFile({ packageName, path });
    const check = (name: string) =>
      run(
        first,
        `perl -I${library} ${program} --plugin=apps::pacemaker::local::plugin --mode=crm` +
          ` --command-path=${TOOLS} --filter-resource-name=${name}`,
      );
    const good = await check("virtual_ip");
    assert.match(good.stdout, /^OK: Cluster is ok/);
    assert.equal(good.status, 0);
    // The plugin may look at any moment, so nothing must be tried again.
    await must(first, "lbctl property set auto-recovery=false");
    const create = "pcs resource create broken ocf:pacemaker:Dummy fail_start_on=ip1 --disabled";
    await must(first, call(create));
    await must(first, call("pcs constraint location broken avoids ip2"));
    await must(first, call("pcs resource enable broken; crm_resource --wait"));
    const bad = await check("broken");
    assert.match(bad.stdout, /^CRITICAL: .*broken.*stopped/);
    assert.equal(bad.status, 2);
  });
});

/** A metric without times, and without the name of the node that happens to schedule. */
function withoutChance(line: string): string {
  return line
    .replace(/^(\S*_(last_change|duration_seconds)\S*) [\d.e+]+$/, "$1")
    .replace(/node="\w+",status="dc"/, 'status="dc"');
}
