// One host of a generated site. The product's own code counts its records, and its probes get what
// send-probes.ts would report.

import { BODY_ONLY } from "../../../agent/core/model/index.ts";
import {
  BODY,
  type PortCount,
  type Probe,
  type ProbeOrder,
  type Reply,
  TIMEOUT,
  type TrafficSample,
} from "../../../agent/core/service-watch/index.ts";
import { ClientCounter, ShutOutClients } from "../../../agent/shell/service-probes/index.ts";
import { otherSide, type Side } from "../world/network.ts";
import type { ProbedSite } from "../world/service-probes.ts";
import { needsLogin } from "./application.ts";
import { describeSite, LOG_FILE, PORT, type Route } from "./compose-site.ts";
import { TENANT } from "./day-faults.ts";
import { HABITS } from "./server-habits.ts";
import type { SiteWorld } from "./site-world.ts";

/** The server of the layout `warm`. */
export const SERVER = "copy";

type Answer = readonly [Reply | null, number];
type PageReply = Reply & { readonly status?: number };

const at = (outcome: Reply["outcome"], detail = ""): Answer => [
  { outcome, detail },
  outcome === "noAnswer" || outcome === "noNeighbour" ? TIMEOUT.connectMs : 2,
];

interface SitePorts {
  /** Brings the clock of the site to that of the simulation. */
  readonly catchUp: () => void;
  readonly trace: (line: string) => void;
}

export class SiteHost implements ProbedSite {
  readonly parts: ProbedSite["parts"];
  readonly #world: SiteWorld;
  readonly #side: Side;
  readonly #catchUp: () => void;
  readonly #trace: (line: string) => void;
  #counter: ClientCounter;
  readonly #shutOut = new ShutOutClients();

  constructor(world: SiteWorld, side: Side, { catchUp, trace }: SitePorts) {
    this.#world = world;
    this.#side = side;
    this.#catchUp = catchUp;
    this.#trace = trace;
    this.parts = describeSite(world.site);
    this.#counter = this.#openCounter();
  }

  sample(isFirst: boolean): TrafficSample {
    this.#catchUp();
    const [records, { site }] = [this.#world.records[this.#side], this.#world];
    const { kernel, lines } = records;
    const none = { opened: 0, dropped: 0, sent: 0, resent: 0 };
    [records.kernel, records.lines] = [{ ...none }, []];
    if (isFirst) this.#counter = this.#openCounter();
    for (const { line, weight } of isFirst ? [] : lines) {
      this.#counter.countLine(LOG_FILE, site.logsSite ? line : { ...line, site: "" }, weight);
    }
    if (site.server === "haproxy") {
      const rows = ["", ...this.parts.groups.map(({ name }) => name)].map((name) => {
        const counts = Object.entries(records.counters.get(name) ?? {});
        const place = { pxname: name, svname: name === "" ? "FRONTEND" : "BACKEND", mode: "http" };
        return { ...place, ...Object.fromEntries(counts.map(([key, n]) => [key, String(n)])) };
      });
      this.#counter.countRows(rows, []);
    }
    const server = this.#counter.closeInterval();
    this.#noteLeaks(server);
    return { kernel: isFirst ? none : kernel, servers: [server] };
  }

  count(ip: string, isFirst: boolean): readonly PortCount[] {
    this.#catchUp();
    const [records, { nowMs }] = [this.#world.records[this.#side], this.#world.clock];
    if (isFirst) {
      records.emptyTable();
      this.#shutOut.begin();
    }
    const sources = Object.entries(records.sources).map(([kind, all]) => [kind, new Map(all)]);
    const isOpen = this.#shutOut.note(Object.fromEntries(sources), nowMs);
    const isWanted = (client: string): boolean => !this.#counter.isUnwanted(client);
    const verdict = this.#shutOut.judge(isOpen ? records.closedAtMs : new Map(), isWanted);
    return [{ ip, port: PORT, ...records.packets, ...verdict }];
  }

  answer({ probe, wantsBody, wantsWaiting, isHandshake }: ProbeOrder): Answer {
    this.#catchUp();
    const { subject } = probe;
    const { gateway, syn, backends, isOfTenant, isExpired } = this.#world.effectsOn(this.#side);
    const isCutOff = gateway === "noAnswer";
    if (subject.kind === "gateway") return at(gateway ?? "ok");
    if (subject.kind === "wayIn" || subject.kind === "wayBack")
      return isCutOff ? at("noAnswer") : this.#answerWay(subject.kind);
    if (subject.kind === "largePackets") {
      if (syn === "unheard" || gateway) return [null, 2];
      return backends === "body" && subject.resource !== "" ? at("dropped", "1500") : at("ok");
    }
    if (isHandshake) return isExpired ? at("expired", "2020-01-01") : at("ok");
    if (subject.kind === "page") return this.#answerPage(probe, wantsBody);
    if (subject.kind !== "members") return [null, 2];
    const isRefused = backends === "refuse" && (!isOfTenant || subject.name === TENANT);
    if (isCutOff) return at("noAnswer", "1");
    if (isRefused || this.#world.isStopped(subject.name)) return at("refused", "1");
    const isAwaited = wantsWaiting && this.#world.isAwaited(this.#side, subject.name);
    return isAwaited ? [{ outcome: "ok", isAwaited }, 20] : at("ok");
  }

  #openCounter(): ClientCounter {
    return new ClientCounter({ ...this.parts, resource: SERVER }, () => this.#world.clock.nowMs);
  }

  #answerWay(kind: "wayIn" | "wayBack"): Answer {
    const [world, peer] = [this.#world, otherSide(this.#side)];
    const { wayIn, isOwnAddressClosed } = world.effectsOn(peer);
    if (wayIn === "noNeighbour" && kind === "wayIn") return at(wayIn);
    const isClosed = wayIn !== undefined && (kind === "wayIn" || isOwnAddressClosed);
    if (!isClosed && !world.site.hasAllowList) return at("ok");
    if (wayIn !== "noNeighbour") world.records[peer].kernel.dropped += 1;
    return at("noAnswer");
  }

  /** Every request of the watch goes into the ledger. */
  #answerPage({ means }: Probe, wantsBody: boolean): Answer {
    if (means.kind !== "page") return [null, 2];
    const { path } = means;
    const route = this.#findRoute(means.site, path);
    const [reply, tookMs] = this.#request(route, path, wantsBody);
    const { nowMs: at, ledger } = this.#world;
    const status = reply.status ?? null;
    ledger.watchRequests.push({ at, side: this.#side, path, route, status, tookMs });
    this.#trace(`requests ${route.site}${path}: ${status ?? "no answer"} after ${tookMs} ms`);
    return [reply, tookMs];
  }

  #request(route: Route, path: string, wantsBody: boolean): readonly [PageReply, number] {
    const [world, side] = [this.#world, this.#side];
    const { backends, isExpired, gateway } = world.effectsOn(side);
    if (gateway === "noAnswer") return [{ outcome: "stalled" }, TIMEOUT.pageMs];
    if (route.kind === "poll" && world.site.needsSession && !backends) return [replyTo(400), 2];
    if (backends === "body" && !world.isStopped(route.group)) {
      const { login } = world.site.application;
      if (login && needsLogin(world.site.application, path)) return [replyTo(login.status), 2];
      return wantsBody ? [{ outcome: "stalled", detail: BODY_ONLY }, BODY.ms] : [replyTo(200), 2];
    }
    const panel = path.endsWith("/panel") && { answerMs: 6000 };
    const answer = world.answer(side, { route, path, isAnonymous: true, ...panel });
    const { ending, tookMs, status = HABITS.nginx[ending].status ?? 0 } = answer;
    if (tookMs >= TIMEOUT.pageMs) {
      // HAProxy counts the answer to a probe that has left, and nothing tells it from a client's.
      const write = () => world.records[side].write({ client: "", route }, ending);
      if (world.site.server === "haproxy") world.clock.after(tookMs, write);
      return [{ outcome: "stalled" }, TIMEOUT.pageMs];
    }
    if (!isExpired || status >= 500) return [replyTo(status), tookMs];
    return [{ outcome: "expired", detail: "2020-01-01", status }, tookMs];
  }

  /** Notes the paths in a sample that the configuration does not have. */
  #noteLeaks(sample: TrafficSample["servers"][number]): void {
    const { site, ledger } = this.#world;
    for (const [path] of JSON.stringify(sample).matchAll(/\/[^"]*/g)) {
      const isNamed = site.routes.some((route) => route.isNamed && route.path === path);
      if (!isNamed && !site.application.ownPaths.includes(path)) ledger.leakedPaths.add(path);
    }
  }

  #findRoute(site: string, path: string): Route {
    const { routes } = this.#world.site;
    return routes.findLast((one) => one.site === site && path.startsWith(one.path)) ?? routes[0];
  }
}

/** As `probePage` reads a status. */
function replyTo(status: number): PageReply {
  const detail = String(status);
  if (status >= 500) return { outcome: "serverError", detail, status };
  return status === 403 ? { outcome: "notFound", detail, status } : { outcome: "ok", status };
}
