import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { modernWords } from "./old-words.ts";

suite("command lines of former releases of pcs", () => {
  const rows = [
    ["cluster standby ip1", "node standby ip1"],
    ["cluster unstandby --all", "node unstandby --all"],
    ["cluster setup --name gates ip1 ip2", "cluster setup gates ip1 ip2"],
    ["cluster setup ip1 ip2 --name=gates --force", "cluster setup gates ip1 ip2 --force"],
    ["cluster quorum unblock", "quorum unblock"],
    ["resource --full", "resource config"],
    ["--debug status", "status"],
    ["--request-timeout=10 status", "status"],
    ["cluster standby --request-timeout 10 ip1", "node standby ip1"],
    ["resource cleanup webserver --node ip1", "resource cleanup webserver node=ip1"],
    ["stonith refresh --node=ip1", "stonith refresh node=ip1"],
    ["cluster cib", "cib export"],
    ["cluster cib new.xml", "cib export --to=new.xml"],
    ["cluster cib-push new.xml --config", "cib import new.xml"],
    ["cluster cib-push new.xml diff-against=old.xml", "cib import new.xml --against=old.xml"],
    ["config checkpoint", "config history"],
    ["config checkpoint view 3", "config history 3"],
    ["config checkpoint diff 3 live", "config diff 3 live"],
    ["config checkpoint restore 3 --plan", "config restore 3 --plan"],
    ["property set --node ip1 floor=2", "node attribute ip1 floor=2"],
    ["property unset --node ip1 floor", "node attribute ip1 floor="],
    ["property set maintenance-mode=true", "property set maintenance-mode=true"],
    [
      "resource create p ocf:heartbeat:Dummy --clone",
      "resource create p ocf:heartbeat:Dummy clone",
    ],
    [
      "resource create p ocf:pacemaker:Stateful --master master-max=1",
      "resource create p ocf:pacemaker:Stateful promotable master-max=1",
    ],
    [
      "resource create p ocf:heartbeat:Dummy op monitor interval=9 group front before web meta a=b",
      "resource create p ocf:heartbeat:Dummy op monitor interval=9 --group=front --before=web " +
        "meta a=b",
    ],
    ["resource create group Dummy group front", "resource create group Dummy --group=front"],
    ["resource create p Dummy --group group", "resource create p Dummy --group group"],
    ["resource create p Dummy clone group", "resource create p Dummy clone group"],
    [
      "resource create p Dummy meta a=b clone p-all meta priority=2 --future",
      "resource create p Dummy meta a=b clone p-all priority=2",
    ],
    [
      "constraint colocation add fs data INFINITY with-rsc-role=Master",
      "constraint colocation add fs with Master data INFINITY",
    ],
    [
      "constraint colocation add fs with data 5 rsc-role=Started with-rsc-role=Promoted id=c",
      "constraint colocation add Started fs with Promoted data 5 id=c",
    ],
    [
      "constraint order data then fs first-action=promote then-action=start",
      "constraint order promote data then start fs",
    ],
    ["constraint colocation add fs data", "constraint colocation add fs data"],
    ["resource master db", "resource promotable db"],
    ["resource master db-ms db master-max=1", "resource promotable db db-ms master-max=1"],
    ["resource move db-ms ip2 --master", "resource move db-ms ip2 --promoted"],
    ["resource ungroup front", "resource group remove front"],
    ["--wait resource ungroup front web", "resource group remove --wait front web"],
    ["resource show", "resource status"],
    ["resource show --full", "resource config"],
    ["resource show vip", "resource config vip"],
    ["resource show --output-format json", "resource config --output-format json"],
    ["resource show --groups", "resource group list"],
    ["resource show --help", "resource show --help"],
    [
      "cluster setup --start --enable --name gates ip1 ip2",
      "cluster setup gates --start --enable ip1 ip2",
    ],
    ["cluster verify --full", "verify"],
    ["status groups", "resource group list"],
    ["status nodes both", "status nodes"],
    ["status resources web", "resource status web"],
    ["status resources --hide-inactive", "resource status --hide-inactive"],
    ["status resources --output-format json", "status resources --output-format json"],
    ["mon -1 -f", "mon -1 -f"],
    ["status --output-format groups", "status --output-format groups"],
  ] as const;
  for (const [old, now] of rows) {
    test(`${old}: ${now}`, () => assert.deepEqual(modernWords(old.split(" ")), now.split(" ")));
  }

  const refusals = [
    ["config checkpoint restore somewhere", /usage: lbctl config checkpoint/],
    ["cluster cib scope=resources", /scope=resources: .* 'lbctl as cibadmin --query --scope=res/],
    ["cluster cib-push x.xml scope=nodes", /'lbctl as cibadmin --replace --scope=nodes -x FILE'/],
  ] as const;
  for (const [old, says] of refusals) {
    test(`${old}: refused, with what there is`, () => {
      assert.throws(() => modernWords(old.split(" ")), says);
    });
  }
});
