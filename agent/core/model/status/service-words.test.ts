import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type ServiceOutcome, SUBJECT_KINDS, type WatchTarget } from "../service-evidence.ts";
import { describeServiceCause, lookAtServiceCause } from "./service-words.ts";

/** The name, the outcome and the detail of a fault; what is said of it, and where to look. */
type Row = readonly [name: string, ServiceOutcome, detail: string, says: RegExp, lookAt: RegExp];

const [LINK, FIREWALL, LOG] = [/^ip -s link/, /nft list ruleset$/, /^the log of web$/];

const ROWS: Readonly<Record<WatchTarget["kind"], readonly Row[]>> = {
  link: [
    ["eth0", "noCarrier", "", /eth0 .* is down$/, LINK],
    ["eth0", "failing", "", /eth0 .* keeps going down$/, LINK],
  ],
  gateway: [
    ["IPv6", "noRoute", "", /default route for IPv6 is missing/, /^ip route$/],
    ["IPv4", "lossy", "10.0.0.1", /packets are lost .* gateway 10\.0\.0\.1$/, LINK],
    ["IPv4", "noAnswer", "10.0.0.1", /10\.0\.0\.1 does not answer/, /ip neighbour$/],
  ],
  largePackets: [["", "dropped", "1472", /MTU/, LINK]],
  members: [
    ["app", "refused", "1", /^no backend of app accepts/, FIREWALL],
    ["app", "failing", "3", /^none of the 3 backends of app passes its checks/, FIREWALL],
    ["app", "noName", "2", /backends of app resolves/, /resolv\.conf$/],
    ["app", "lossy", "", /packets are lost .* backends of app$/, FIREWALL],
    ["app", "maintenance", "", /backends of app are in maintenance/, FIREWALL],
  ],
  workers: [["", "failing", "", /workers of web keep crashing/, LOG]],
  page: [
    ["/shop", "serverError", "503", /^\/shop on port 443 answers 503/, LOG],
    ["/shop", "notFound", "404", /^\/shop on port 443 answers 404/, LOG],
    ["/", "expired", "2020-01-02", /certificate of port 443 .* expired on 2020-01-02$/, LOG],
    ["/", "wrongName", "shop.example", /certificate .* is not for shop\.example$/, LOG],
    ["/shop", "stalled", "", /^\/shop .* is slow or hangs/, LOG],
    ["/shop", "busy", "", /\/shop .* wait in a queue/, LOG],
    ["/shop", "maintenance", "", /^\/shop .* is in maintenance/, LOG],
    ["/", "cut", "", /^port 443 .* closes connections/, LOG],
    ["/", "refused", "", /^web refuses connections to port 443/, LOG],
  ],
  deepCheck: [["", "failing", "", /deep checks of web fail/, LOG]],
  clients: [["10.0.0.9", "dropped", "", /clients to port 443 are dropped/, FIREWALL]],
  wayIn: [
    ["10.0.0.9", "noNeighbour", "", /^ARP requests for 10\.0\.0\.9/, FIREWALL],
    ["fd00::9", "noNeighbour", "", /^NDP requests for fd00::9/, FIREWALL],
    ["10.0.0.9", "stalled", "", /connects, and then gives no answer$/, FIREWALL],
    ["10.0.0.9", "noAnswer", "", /^port 443 .* is closed at 10\.0\.0\.9$/, FIREWALL],
  ],
  // The host was probed at its own address, so nothing was seen of the service's.
  wayBack: [["10.0.0.9", "refused", "", /^port 443 .* is closed$/, FIREWALL]],
  answers: [
    ["", "failing", "100", /^web answers its clients with errors/, LOG],
    ["*", "serverError", "40", /^about 40 % of the requests fail/, LOG],
    ["/shop", "serverError", "90", /^about 90 % of the requests for \/shop fail/, LOG],
  ],
};

suite("a fault that the service watch finds is told with its host, and where to look", () => {
  for (const kind of SUBJECT_KINDS) {
    for (const [name, outcome, detail, says, lookAt] of ROWS[kind]) {
      test(`${kind} "${name}": ${outcome}`, () => {
        const cause = { subject: { kind, resource: "web", name, port: 443 }, outcome, detail };
        const text = describeServiceCause(cause, "lb2");
        assert.match(text, says);
        assert.match(text, /\blb2\b/);
        assert.match(lookAtServiceCause(cause), lookAt);
      });
    }
  }
});
