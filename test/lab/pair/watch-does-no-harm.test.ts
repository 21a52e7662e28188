import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, killGroup, VIRTUAL_IP, warmCommands } from "../index.ts";
import { judgeRatingOfEachTest } from "./judged-ratings.ts";
import {
  formPair,
  holds,
  must,
  openPair,
  type Pair,
  run,
  untilQuiet,
  untilStatus,
  untilTrue,
} from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";
import {
  CLIENT_ADDRESSES,
  codesOf,
  FAR_CLIENT,
  FIREWALL,
  GATEWAY,
  isReady,
  openSite,
  type Site,
} from "./watched-site.ts";

const LOG = "/var/log/lb-cluster/agent.log";
const HAPROXY = `cat >/etc/haproxy/haproxy.cfg <<'END'
global
  stats socket /run/admin.sock level admin
defaults
  mode http
  timeout connect 5s
  timeout client 60s
  timeout server 60s
frontend web
  bind :80
  default_backend app
backend app
  server one ${GATEWAY}:8080 maxconn 8
listen database
  mode tcp
  bind :3306
  server db ${GATEWAY}:3306
END`;
const SERVE = "require('http').createServer((_, one) => one.end()).listen(80)";
const PUBLISH = `nft 'add table ip published
  add chain ip published arriving { type nat hook prerouting priority -100; }
  add rule ip published arriving fib daddr type local tcp dport 80 dnat to 172.17.0.2'`;
/** A server in a network namespace of its own, to which its host is the gateway. */
const BEHIND = `sysctl -w net.ipv4.ip_forward=1
  unshare --net sh -ec "ip link add eth0 type veth peer name pod0 netns $$
    ip address add 172.17.0.2/24 dev eth0; ip link set eth0 up; ip route add default via 172.17.0.1
    nsenter --net --target $$ sh -c 'ip address add 172.17.0.1/24 dev pod0; ip link set pod0 up'
    exec node -e \\"${SERVE}\\""`;
/** The same, reached as podman and Docker arrange it. */
const CONTAINER = `${PUBLISH}; ${BEHIND}`;
const tell = (command: string): string =>
  `node -e 'require("net").connect("/run/admin.sock").end("${command}\\n").resume()'`;

suite("pair: the service watch believes real clients", function () {
  this.timeout(240_000);
  let pair: Pair;
  let site: Site;
  const countLines = (event: string): number =>
    pair.lab.hosts.flatMap((host) => host.readFile(LOG)?.match(new RegExp(event, "g")) ?? [])
      .length;
  const roles = async (): Promise<readonly [active: Host, standby: Host]> => {
    const isFirst = await holds(pair.first);
    return isFirst ? [pair.first, pair.second] : [pair.second, pair.first];
  };
  const forgetMoves = async (): Promise<void> => {
    await must(pair.first, "lbctl property set service-watch=off");
    // The probes notice that only at their next beat. They search for ports when they begin again.
    await untilStatus(pair.first, "no probe", ({ watched = [] }) => watched.length === 0);
    await must(pair.first, "lbctl property set service-watch=move");
    await untilStatus(pair.first, "both hosts have reached their gateway", ({ watched = [] }) => {
      const gateways = watched.filter(({ subject }) => subject.kind === "gateway");
      return gateways.filter(({ outcome }) => outcome === "ok").length === 2;
    });
    await untilQuiet(pair);
  };
  /** Forgets earlier moves, and waits until the watch knows that clients come. */
  const untilServed = async (): Promise<readonly [active: Host, standby: Host]> => {
    await forgetMoves();
    await site.untilMore("200", 50);
    await untilStatus(
      pair.first,
      "served",
      (one) => one.clients?.level === "served" && isReady(one),
    );
    return roles();
  };
  const untilLeft = async (host: Host): Promise<void> => {
    await untilTrue(`the address leaves ${host.name}`, async () => !(await holds(host)));
    await site.untilMore("200", 10);
  };

  suiteSetup(async () => {
    pair = await openPair({ clientAddresses: CLIENT_ADDRESSES, secondLink: true });
    site = await openSite(pair);
    for (const host of pair.lab.hosts) {
      await must(host, `ip route replace default via ${GATEWAY}\n${HAPROXY}`);
    }
    await formPair(
      pair,
      "ip1 addr=192.168.33.18 addr=192.168.34.18 ip2 addr=192.168.33.19 addr=192.168.34.19",
    );
    for (const line of warmCommands("haproxy")) await must(pair.first, line);
  });

  startEachTestSettled(() => pair);
  judgeRatingOfEachTest(
    () => pair,
    () => site.requests,
  );
  suiteTeardown(async () => {
    site?.close();
    await pair?.lab.close();
  });

  test("a queue at a peak and a backend in maintenance are no outage", async () => {
    const [active] = await untilServed();
    site.peak();
    await untilTrue("all reports", () => site.count("report 200") === 240);
    await must(active, tell("set server app/one state maint"));
    await site.untilMore("503", 80);
    assert.equal((await run(active, "lbctl mon -s")).status, 0);
    await must(active, tell("set server app/one state ready"));
    assert.deepEqual(["serviceLeaves", "clientsUnserved"].map(countLines), [0, 0]);
  });

  test("a database gets no connection, although its port is probed on both hosts", async () => {
    const [active, standby] = await untilServed();
    await must(
      standby,
      `nft '${FIREWALL}; add rule inet site input iif != lo tcp dport 3306 drop'`,
    );
    await untilStatus(active, "port-closed", (status) => codesOf(status).includes("port-closed"));
    await must(standby, "nft delete table inet site");
    await untilStatus(active, "ready again", isReady);
    assert.equal(site.count("database"), 0);
  });

  test("a wrong route to the clients moves the service, although every probe passes", async () => {
    const [active] = await untilServed();
    const bridge = "ip link add box0 type veth peer name box1; ip link set box0 up";
    await must(active, `${bridge}; ip link set box1 up; ip route add ${FAR_CLIENT} dev box0`);
    await untilLeft(active);
    await must(active, "ip link del box0");
  });

  suite("without a server among the resources", () => {
    suiteSetup(() => must(pair.first, "lbctl resource delete webserver --wait"));

    test("a pair that is a gateway leaves a host that has lost its route", async () => {
      const { client, hosts } = pair.lab;
      const servers = hosts.map((host) => host.spawn("sh", ["-ec", BEHIND]));
      const fetch = ["-sS", "--max-time", "1", "--interface", FAR_CLIENT, "http://172.17.0.2/"];
      const isRouted = async () => (await client.run("curl", fetch)).status === 0;
      try {
        await client.run("ip", ["route", "add", "172.17.0.2", "via", VIRTUAL_IP]);
        await forgetMoves();
        await untilTrue("clients are routed", isRouted);
        await untilStatus(pair.first, "ready", isReady);
        const [active] = await roles();
        await must(active, "ip route del default");
        await untilTrue("the address leaves", async () => !(await holds(active)));
        await untilTrue("clients are routed again", isRouted);
      } finally {
        for (const server of servers) killGroup(server);
        for (const host of hosts) {
          await run(host, `ip link del pod0; ip route replace default via ${GATEWAY}`);
        }
      }
    });

    test("a port that a container has published is watched on the way in", async () => {
      const containers = pair.lab.hosts.map((host) => host.spawn("sh", ["-ec", CONTAINER]));
      try {
        const [active] = await untilServed();
        await must(active, "nft delete table ip published");
        await untilLeft(active);
        await must(active, PUBLISH);

        const [next] = await untilServed();
        await must(next, "sysctl -w net.ipv4.ip_forward=0");
        await untilLeft(next);
      } finally {
        for (const container of containers) killGroup(container);
        for (const host of pair.lab.hosts) await run(host, "nft delete table ip published");
      }
    });

    test("a server that is no resource is watched on the way in", async () => {
      const servers = pair.lab.hosts.map((host) => host.spawn("node", ["-e", SERVE]));
      try {
        const [active] = await untilServed();
        await must(active, `nft '${FIREWALL}; add rule inet site input tcp dport 80 drop'`);
        await untilLeft(active);
        await must(active, "nft delete table inet site");

        // With the heartbeat going on over the second link, the cable of the address is pulled.
        const [next] = await untilServed();
        await must(next, "ip link set eth0 down");
        await untilLeft(next);
        assert.equal(countLines('"serviceLeaves".*"noCarrier"'), 1);
      } finally {
        for (const server of servers) killGroup(server);
      }
    });
  });
});
