import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import type { ClusterStatus } from "../../../agent/core/model/index.ts";
import { type Host, VIRTUAL_IP } from "../index.ts";
import {
  must,
  openPair,
  type Pair,
  statusOf,
  until,
  untilServedBy,
  untilStatus,
  untilTrue,
} from "./pair.ts";

const CONF = "/etc/haproxy/haproxy.cfg";
const HAPROXY = `defaults
  mode http
  timeout connect 2s
  timeout client 30s
  timeout server 30s
listen web
  bind :80
  server app 127.0.0.1:3000
`;

/** Starts a program that answers with its host's name on all addresses. Returns its pid. */
async function startProgram(host: Host, port: number): Promise<string> {
  const answer = `(_, response) => response.end("${host.name}")`;
  const listen = `listen(${port}, () => console.log(process.pid))`;
  const script = `require("http").createServer(${answer}).${listen}`;
  const file = `/tmp/pid-${port}`;
  const wait = `until grep . ${file}; do sleep 0.1; done`;
  return (await must(host, `: >${file}; node -e '${script}' >${file} 2>&1 & ${wait}`)).trim();
}

function standbyOf({ readiness }: ClusterStatus): string {
  const { state, findings = [] } = readiness.find(({ node }) => node === "ip2") ?? {};
  return [state, ...findings.map(({ code }) => code)].join(" ");
}

suite("pair: a standby that lacks a port or a backend", function () {
  this.timeout(600_000);
  let pair: Pair;
  let secret = "";
  suiteSetup(async () => {
    pair = await openPair();
  });
  suiteTeardown(() => pair?.lab.close());

  const untilStandby = (wanted: string) =>
    untilStatus(pair.first, `ip2 is ${wanted}`, (status) => standbyOf(status) === wanted);
  const request = (place: string) =>
    pair.lab.client.run("curl", ["-s", "-H", "Connection: close", `http://${place}/[1-20]`]);
  const isCounting = async () => (await must(pair.first, "nft list tables")).includes("_ports");

  test("join names the application behind HAProxy that the new host lacks", async () => {
    const { first, second } = pair;
    await must(first, `cat >${CONF}`, HAPROXY);
    await startProgram(first, 3000);
    const options = "--peer 192.168.33.19 --server haproxy --profile vm --yes";
    const init = `lbctl init ${VIRTUAL_IP} ${options}`;
    secret = `${/^lbc2:\S+$/m.exec(await must(first, init))?.[0]}\n`;
    assert.match(await must(second, "lbctl join - --plan 2>&1", secret), /on\s+127.0.0.1:3000/);
    await startProgram(second, 3000);
    assert.match(await must(second, "lbctl join -", secret, 300_000), /ip2 is ready/);
    assert.match(await must(first, "lbctl timeline"), / root: lbctl init$/m);
    assert.equal(await isCounting(), false);
  });

  test("only the port that clients use at the virtual IP makes it NOT READY", async () => {
    await startProgram(pair.first, 9100);
    await startProgram(pair.first, 8080);
    const status = await until("the status has the port", async () => {
      await request(`${VIRTUAL_IP}:8080`);
      // An exporter is read at the host's own address, and found by a scanner.
      await request("192.168.33.18:9100");
      await pair.lab.client.run("bash", ["-c", `: <>/dev/tcp/${VIRTUAL_IP}/9100`]);
      const now = await statusOf(pair.first);
      const why = standbyOf(now);
      return why === "notReady port-missing" ? { value: now, why } : { why };
    });
    const texts = status.findings.map(({ text }) => text).join("\n");
    assert.match(texts, /nothing listens on port 8080,/);
    assert.doesNotMatch(texts, /9100/);
  });

  test("a script can still restart, deploy and move", async () => {
    const { first } = pair;
    await must(first, "lbctl resource restart webserver");
    await must(first, `echo '# edited' >>${CONF} && lbctl resource deploy webserver --yes`);
    await must(first, "lbctl resource move virtual_ip ip1 && lbctl resource clear virtual_ip");
    await untilStandby("notReady port-missing");
    assert.match(await must(first, "lbctl node standby ip1 2>&1"), /Warning: .*port 8080/);
    await untilServedBy(pair, "ip2");
    await untilTrue("the first line has the port", async () =>
      /^Serving on ip2, but nothing listens on port 8080/.test(await must(first, "lbctl status")),
    );
    await must(first, "lbctl node unstandby ip1 && lbctl resource move virtual_ip ip1");
    await untilServedBy(pair, "ip1");
  });

  test("it is ready once it has the port, and nothing is counted for skipped ones", async () => {
    await must(pair.first, "lbctl resource clear virtual_ip");
    await startProgram(pair.second, 8080);
    await untilStandby("ready");
    await must(pair.first, "lbctl property set service-watch-skip=9100");
    await untilTrue("the table is gone", async () => !(await isCounting()));
  });

  test("a backend at the name of the active host makes it NOT READY", async () => {
    const edit = `sed -i s/127.0.0.1:3000/ip1:3000/ ${CONF}`;
    await must(pair.first, `${edit} && lbctl resource deploy webserver --yes`);
    await untilStandby("notReady backend-on-peer");
    assert.match(await must(pair.second, "lbctl join -", secret, 300_000), /ip1:3000 is lost/);
    await must(pair.first, "lbctl property set drift-ignore=application:ip1:3000");
    await untilStandby("ready");
  });
});
