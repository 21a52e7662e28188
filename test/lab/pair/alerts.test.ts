import assert from "node:assert/strict";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import type { Host } from "../index.ts";
import { repositoryRoot } from "../repository-root.ts";
import { HOOK, MAIL_SERVER, openReceivers, type Receivers } from "./alert-receivers.ts";
import { formGuidePair, must, openPair, type Pair, run, untilServing, untilTrue } from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

const SECRET = "Bearer not-for-people";
const CONF = "/etc/httpd/conf/httpd.conf";
const SAMPLES = "/usr/share/pacemaker/alerts";
/** In the place of `sendmail` and `snmptrap`, a mock: keeps its words and its input. */
const SENDER = '#!/bin/sh\n{ echo "$*"; timeout 1 cat; } >> /run/sent\n';
/** Writes what it gets, as one line. */
const SCRIPT = `#!/bin/sh
env | grep -E '^(CRM_alert_|colour)' | sort | tr '\\n' ' ' >> "$CRM_alert_recipient"
echo >> "$CRM_alert_recipient"
`;

suite("pair: alerts", function () {
  this.timeout(400_000);
  let pair: Pair;
  let receivers: Receivers | undefined;

  suiteSetup(async () => {
    pair = await openPair();
    receivers = await openReceivers(pair.lab);
    for (const host of pair.lab.hosts) {
      await must(host, `cp ${SAMPLES}/*.sample /var/lib && chmod 755 /var/lib/*.sample`);
      await must(host, "mkdir /var/lib/mocks && cat > /var/lib/mocks/sendmail", SENDER);
      await must(host, "chmod 755 /var/lib/mocks/sendmail");
      await must(host, "cat > /var/lib/tell.sh && chmod 755 /var/lib/tell.sh", SCRIPT);
    }
    await formGuidePair(pair);
    for (const line of [
      "create path=/var/lib/tell.sh options colour=red meta timestamp-format=%Y",
      "recipient add alert value=/run/told",
      "create id=file path=/var/lib/alert_file.sh.sample",
      "recipient add file value=/run/file.log",
      `create id=hook path=webhook options secret='${SECRET}'`,
      `recipient add hook value=${HOOK}`,
      `create id=mail path=mail options server=${MAIL_SERVER} from=lb@example.com`,
      "recipient add mail value=ops@example.com id=ops",
    ]) {
      await must(pair.first, `lbctl alert ${line}`);
    }
  });
  startEachTestSettled(() => pair);
  suiteTeardown(async () => {
    receivers?.close();
    await pair?.lab.close();
  });

  const posts = () => receivers?.posts() ?? [];
  const told = (host: Host, file = "told"): string => host.readFile(`/run/${file}`) ?? "";

  test("a test reaches everybody, and shows no secret", async () => {
    const shown = await must(pair.second, "lbctl alert test");
    assert.equal(shown.split("\n").filter((line) => line.includes(": done")).length, 4, shown);
    assert.match(told(pair.second), /CRM_alert_desc=member .*CRM_alert_kind=node .*colour=red/);
    assert.equal(posts()[0]?.["authorization"], SECRET);
    assert.match(receivers?.mails() ?? "", /^To: ops@example.com$/m);
    const config = await must(pair.first, "lbctl alert");
    assert.match(config, /Alert: hook \(path=webhook\)\n {2}Options: secret=\(hidden\)/);
    for (const host of pair.lab.hosts) {
      await must(host, `! grep -r not-for-people /var/log/lb-cluster /var/lib/lb-cluster/journal`);
    }
  });

  test("the samples of Pacemaker for mail and SNMP work unchanged", async () => {
    const tools = join(repositoryRoot(), "dist/attribute-tools");
    const path = `PATH=/var/lib/mocks:${tools}:${join(repositoryRoot(), "bin")}:$PATH`;
    const trap = "trap_binary=/var/lib/mocks/sendmail trap_snmp_persistent_dir=/run/snmp";
    for (const [id, options] of [
      ["smtp", path],
      ["snmp", trap],
    ] as const) {
      const file = `/var/lib/alert_${id}.sh.sample`;
      await must(pair.first, `lbctl alert create id=${id} path=${file} options ${options}`);
      await must(pair.first, `lbctl alert recipient add ${id} value=${id}@example.com`);
      await must(pair.first, `lbctl alert test ${id}`);
      await must(pair.first, `lbctl alert delete ${id}`);
    }
    const sent = told(pair.first, "sent");
    assert.match(sent, /^Subject: [\d:.]+ webcluster: Node 'ip1' is now 'member'$/m);
    assert.match(sent, /-c public snmp@example.com .*pacemakerNotificationNode s ip1/);
  });

  test("one that fails says why, with status 1", async () => {
    await must(pair.first, "lbctl alert create id=none path=/none");
    const { status, stdout, stderr } = await run(pair.first, "lbctl alert test none");
    assert.deepEqual([status, stderr], [1, "Error: 1 of 1 recipients not reached\n"]);
    assert.match(stdout, /^\/none: failed, status 127: .*\/none: not found/);
    await must(pair.first, "lbctl alert delete none");
    await must(pair.first, "cat > /run/slow && chmod 755 /run/slow", "#!/bin/sh\nexec sleep 99\n");
    await must(pair.first, "lbctl alert create id=slow path=/run/slow meta timeout=1s");
    const slow = await run(pair.first, "lbctl alert test slow");
    assert.equal(slow.stdout, "/run/slow: failed, not done within 1 s\n");
    await must(pair.first, "lbctl alert delete slow");
  });

  test("a warning of the status is told by one node, and so is its end", async () => {
    const standby = pair.lab.peerOf(await untilServing(pair));
    const list = () =>
      posts()
        .flatMap(({ events }) => (Array.isArray(events) ? events : []))
        .filter(({ finding }) => finding !== undefined)
        .map(({ code, node, finding, isOver }) => [code, node, finding, isOver]);
    const change = (command: string) => run(standby, `${command} && lbctl resource check`);
    await change(`cp ${CONF} /run/good.conf && echo NoSuchDirective >>${CONF}`);
    await untilTrue("the webhook tells of the typo", () => list().length > 0, 120_000);
    await change(`cp /run/good.conf ${CONF}`);
    await untilTrue("it tells of its end", () => list().length > 1, 120_000);
    assert.deepEqual(
      list(),
      [false, true].map((isOver) => [
        "readinessChanged",
        standby.name,
        "standby-not-ready",
        isOver,
      ]),
    );
  });

  test("a crash is told by the node that took over", async () => {
    const serving = await untilServing(pair);
    const other = pair.lab.peerOf(serving);
    const before = posts().length;
    await serving.crash();
    const findTitle = () =>
      posts()
        .slice(before)
        .map(({ title }) => `${title}`)
        .find((title) => /clients were/.test(title));
    await untilTrue("the webhook tells of the interruption", () => findTitle() !== undefined);
    const text = "clients were without virtual_ip, webserver for";
    assert.match(findTitle() ?? "", new RegExp(`^webcluster: ${text} [\\d.]+ s$`));
    await untilTrue("a mail tells it", () => (receivers?.mails() ?? "").includes(text));
    const lost = `Node '${serving.name}' is now 'lost'`;
    await untilTrue("a sample of Pacemaker", () => told(other, "file.log").includes(lost));
    const start = /CRM_alert_kind=resource .*CRM_alert_rsc=virtual_ip .*CRM_alert_task=start/;
    await untilTrue("a script", () => start.test(told(other)));
    assert.match(told(other), /CRM_alert_timestamp=\d{4} /);
  });
});
