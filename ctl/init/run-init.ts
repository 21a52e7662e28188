/**
 * `lbctl init`: looks, plans, asks, and carries out. With `--peer` it makes a pair; without, it
 * adds to one. Either way it does only what is not so yet.
 */

import { join } from "node:path";
import { type Cib, type ClusterStatus, listPrimitives } from "../../agent/core/model/index.ts";
import { addressFamily, isSameAddress, PATHS, parseBoolean } from "../../base/index.ts";
import { isInSubnet, readInterfaces, readText } from "../../linux/host-checks/index.ts";
import { inOneLook } from "../../linux/in-rounds.ts";
import { type Call, isRoot } from "../commands/call.ts";
import { listAddressWarnings } from "../commands/cluster/weak-options.ts";
import { findInForce } from "../commands/configuration/kept-configurations.ts";
import { badUsage, CtlError, failed, orError, refused, unreachable } from "../ctl-error.ts";
import { checkSites, renderSites } from "../doctor/check-sites.ts";
import { hasSystemd, renderWitnessTrial, tryWitness } from "../host/agent-process.ts";
import { hasCluster, readClusterTexts } from "../host/cluster-texts.ts";
import { judgeStatus } from "../render/status/render-verdict.ts";
import { planCertbot, shareCertbot } from "./adopt-certbot.ts";
import { noteOtherPrograms } from "./application-needs.ts";
import {
  awaitJoin,
  isHeldOff,
  isWaiting,
  listHolds,
  readLastProblem,
  startWaiting,
} from "./await-join.ts";
import {
  carryOut,
  forPipe,
  isAlone,
  isQuiet,
  noteRunning,
  offerPlan,
  untilStatus,
  withClaim,
} from "./carry-out.ts";
import { changeForm, planForm } from "./change-form.ts";
import { changeRecord, describeFiles, readRecord } from "./change-record.ts";
import { chooseServers, withBackends } from "./choose-servers.ts";
import { namePaths, noteUnitFiles, readHostNeeds } from "./host-needs.ts";
import { applyOptions, refuseOtherAddress } from "./later-options.ts";
import {
  findLive,
  listAdopted,
  noteAdoption,
  planAdoption,
  withOwnSources,
} from "./live-address.ts";
import { lookAtAgent, lookAtHost } from "./look-at-host.ts";
import {
  describeNew,
  describeServer,
  lookAtServer,
  namesAddress,
  type ServerRequest,
} from "./look-at-servers.ts";
import { noteNodeName } from "./note-node-name.ts";
import { planInitPorts } from "./plan-init-ports.ts";
import {
  type Addition,
  command,
  type InitStep,
  noteBoot,
  planAddresses,
  planAgent,
  planBoot,
  planFirewall,
  planHost,
  planOwnFiles,
  planServers,
  planWitnessCa,
} from "./plan-steps.ts";
import { readSiteAccess } from "./read-access.ts";
import { noteLinks, noteNetwork, parseNetwork } from "./read-network.ts";
import { listAddresses, listServers, type Pair, readPair } from "./read-pair.ts";
import {
  describeCluster,
  parseAddresses,
  parsePeer,
  parseServerRequest,
  parseServers,
  parseWitness,
  placeAddress,
  WITNESS_CA,
} from "./read-request.ts";
import type { HostNeeds, RenewalNeeds } from "./recipe.ts";
import {
  type AddressRecipe,
  agentOf,
  encodeJoinLine,
  isUnit,
  listCopied,
  type Recipe,
  withAccess,
} from "./recipe.ts";

const USAGE = "init ADDRESS... --peer HOST";
const NO_WITNESS = "To prevent split brain, add a witness later: see docs/recipes/witness.md";
/** Options that only a new cluster takes, by their names in a call. */
const OF_NEW = ["name", "peerName", "profile", "token", "transport", "port", "witness"];
/** Options that only a new server takes. */
const OF_SERVER = ["config", "include", "statusPort"];

export async function runInit(call: Call, words: readonly string[]): Promise<void> {
  if (!isRoot()) throw unreachable("init reads and changes this host; run as root");
  if (call.has("awaitJoin")) return awaitJoin(call);
  const work = async (): Promise<void> => {
    const { found, plan, recipe, look, needs, renewals, isJoined } = await inOneLook(async () => {
      const found = await findWork(call, parseAddresses(words));
      return { found, ...(await makePlan(call, found)) };
    });
    const ids = listAddedIds(found.addition);
    const offer = await planForm(call, found.cib, found.isFirstRun || ids.length > 0);
    const whole = {
      steps: [...plan.steps, ...offer.steps],
      notes: [...plan.notes, ...offer.notes],
    };
    if (!(await offerPlan(call, { ...plan, ...whole }, call.has("yes")))) return;
    if (plan.steps.length > 0) {
      noteRunning(
        call.paths,
        look.servers.filter((one) => ids.includes(one.server.id)),
      );
      changeRecord(call.paths, ({ unfinished }) => ({
        unfinished: [...new Set([...unfinished, ...ids])],
      }));
    }
    await carryOut(call, plan.steps);
    if (readRecord(call.paths) !== null) {
      changeRecord(call.paths, ({ unfinished }) => ({
        unfinished: unfinished.filter((id) => !ids.includes(id)),
      }));
    }
    if (isJoined && renewals !== undefined) await shareCertbot(call);
    if (offer.form !== null) await changeForm(call, offer.form);
    await finish(call, found, recipe, { needs, renewals });
  };
  return call.has("plan") || call.has("printCommands")
    ? work()
    : withClaim(call.paths, "init", work);
}

type Work = Awaited<ReturnType<typeof findWork>>;

/** The cluster as it is or will be, and what this run adds to it. Throws for bad input. */
async function findWork(call: Call, { ips, lengths }: ReturnType<typeof parseAddresses>) {
  const { paths } = call;
  const exists = hasCluster(paths.etc);
  if (!exists && !call.has("peer")) throw badUsage(USAGE);
  const [named, request, witness] = [
    parseServers(call),
    parseServerRequest(call, ips),
    parseWitness(call),
  ];
  const { pair, founding, cib, live, unfinished, isFirstRun } = await findCluster(call, ips);
  const [stored, present] = [listServers(cib), listAddresses(cib)];
  const idOf = (ip: string) => present.find((one) => isSameAddress(one.ip, ip));
  const coming = { ...request, addresses: [...ips, ...present.map(({ ip }) => ip)] };
  const names = await findNames(call, named, { servers: stored, isFirstRun, coming });
  const { servers, updates } = await updateMain(call, stored, names, coming);
  const taken = new Set(
    [...(cib === null ? [] : listPrimitives(cib)), ...(cib?.resources ?? [])].map(({ id }) => id),
  );
  const known = names.flatMap((name) => servers.find((one) => one.name === name) ?? []);
  const fresh = names
    .filter((name) => known.every((one) => one.name !== name))
    .map((name, at) => {
      const base = servers.length + at === 0 ? "webserver" : name.replace(/^\d|[^\w.-]/g, "_");
      return { id: freeId(base, taken), name, parameters: {} };
    });
  const { path, parameters } = parseNetwork(call, ips.length);
  const nic = call.text("nic");
  refuseOtherAddress(cib, ips, { ...parameters, ...(nic && { nic }) });
  const placing = Promise.all(
    ips.map(
      (ip) =>
        (idOf(ip) ?? live.find((one) => one.ip === ip))?.nic ?? placeAddress(ip, pair, nic, path),
    ),
  );
  const describing = Promise.all(
    fresh.map((one) => describeNew(one, requestFor(one.name, names, coming), paths)),
  );
  const [nics, described] = await Promise.all([placing, describing]);
  const added = ips.flatMap((ip, at): readonly AddressRecipe[] => {
    const there = idOf(ip);
    if (there === undefined) return [{ id: freeId("virtual_ip", taken), ip, nic: nics[at] ?? "" }];
    return unfinished.includes(there.id) ? [there] : [];
  });
  // A join deploys in this order, and a unit in front needs the server behind it.
  const created = described
    .map(({ server }) => server)
    .toSorted((a, b) => Number(isUnit(a.name)) - Number(isUnit(b.name)));
  const adding = [...known.filter(({ id }) => unfinished.includes(id)), ...created];
  const all = [...present, ...added.filter((one) => !present.includes(one))];
  const clones = (names.length === 0 ? servers : known).map(({ clone }) => clone);
  const addition: Addition = {
    servers: adding.map((one) => ({ ...one, agent: agentOf(one.name) })),
    addresses: added,
    pathParameters: parameters,
    lengths: {
      ...(PATHS[path].isArpEvidence && lengths),
      ...Object.fromEntries(live.map(({ ip, prefixLength }) => [ip, String(prefixLength)])),
    },
    needed: [...clones.filter(Boolean), ...created.map(({ id }) => `${id}-clone`)],
    bound: adding.length > 0 && ips.length === 0 ? present.map((one) => one.id) : [],
    leader: all[0]?.id ?? "",
  };
  return {
    ...{ pair, founding, cib, addition, witness, addresses: all, isFirstRun, live, updates },
    ownFiles: described.flatMap(({ ownFiles }) => ownFiles),
    servers: [...servers, ...created],
    notes: [
      ...described.flatMap(({ notes }) => notes),
      ...noteAdoption(live),
      ...(isFirstRun ? noteLinks(pair, ips) : []),
      ...(await noteNetwork(pair, ips.length > 0 ? path : null)),
    ],
  };
}

/** The cluster's servers, of which the main one gets the options of a repeated command. */
async function updateMain(
  call: Call,
  stored: ReturnType<typeof listServers>,
  names: readonly string[],
  request: ServerRequest,
) {
  const option = OF_SERVER.find((one) => call.has(one));
  // The first command has made the main server `webserver`.
  const usual = stored.find(({ id }) => id === "webserver") ?? stored[0];
  const isNamed = call.has("server") || stored.length === 0;
  const main = isNamed ? stored.find(({ name }) => name === names[0]) : usual;
  if (option !== undefined && names.length === 0 && (isNamed || !call.has("peer"))) {
    throw refused(`${flagOf(option)}: applies to a server; name one with --server`);
  }
  if (option === undefined || main === undefined) return { servers: stored, updates: [] };
  const all = [main.name, ...stored.map(({ name }) => name)];
  // In the line that made the pair, `none` was about its first files. Deployments add others.
  const includes = call.has("peer") ? (request.includes ?? []) : request.includes;
  const { server, steps } = await applyOptions(
    main,
    requestFor(main.name, all, { ...request, includes }),
    call.paths,
  );
  const updates = steps.map((step) => ({ id: main.id, step }));
  return { servers: stored.map((one) => (one === main ? server : one)), updates };
}

/** The servers that this run is about, the main one first. A repeated run keeps its choice. */
async function findNames(
  call: Call,
  named: readonly string[] | undefined,
  given: { servers: readonly { name: string }[]; isFirstRun: boolean; coming: ServerRequest },
): Promise<readonly string[]> {
  if (named !== undefined) return withBackends(named);
  if (!given.isFirstRun) return [];
  if (given.servers.length > 0) return given.servers.map(({ name }) => name);
  return chooseServers(call, async (name) => {
    const describing = describeNew({ id: name, name, parameters: {} }, given.coming, call.paths);
    return !((await orError(describing)) instanceof CtlError);
  });
}

/** `--config` and the paths of `--include` are for the main server. */
function requestFor(name: string, names: readonly string[], request: ServerRequest): ServerRequest {
  const isMain = name === names[0];
  const hasStatusPage = names.includes("httpd") ? name === "httpd" : isMain;
  return {
    ...request,
    ...(!isMain && { config: undefined, includes: request.includes && [] }),
    ...(!hasStatusPage && { statusPort: undefined }),
  };
}

function listAddedIds({ servers, addresses }: Addition): readonly string[] {
  return [...servers, ...addresses].map(({ id }) => id);
}

/** The cluster that this host is in or founds, and the new addresses that the host has already. */
async function findCluster(call: Call, ips: readonly string[]) {
  const { paths } = call;
  const known = hasCluster(paths.etc) ? await readPair(paths) : null;
  const cib = findInForce(paths.lib)?.cib ?? null;
  const present = listAddresses(cib);
  const added = ips.filter((ip) => !present.some((one) => isSameAddress(one.ip, ip)));
  const typed = await parsePeer(call);
  const live = await findLive(added, known?.local.addresses ?? []);
  const links = withOwnSources(typed, live);
  const founding = known === null ? await describeCluster(call, links) : null;
  const pair = founding?.pair ?? (await readPair(paths));
  const { unfinished = [] } = readRecord(paths) ?? {};
  const isFirstRun = known === null || unfinished.includes(present[0]?.id ?? "virtual_ip");
  if (isFirstRun && (ips.length === 0 || !call.has("peer"))) throw badUsage(USAGE);
  if (known === null && cib !== null && listPrimitives(cib).length > 0) {
    throw refused(
      `${paths.lib} has the resources of a former cluster; first: lbctl cluster destroy`,
    );
  }
  if (known !== null) refuseOtherCluster(call, pair, links, isFirstRun || added.length === 0);
  return { pair, founding, cib, live, unfinished, isFirstRun };
}

/** A repeated command is welcome, and so is an addition. Anything else means another cluster. */
function refuseOtherCluster(call: Call, pair: Pair, links: Pair["links"], isSame: boolean): void {
  const { config, peer } = pair;
  const start = `this host is in cluster '${config.clusterName}' with ${peer.name} already`;
  if (!call.has("peer")) {
    const option = OF_NEW.find((name) => call.has(name));
    if (option !== undefined)
      throw refused(`${flagOf(option)}: is for a new cluster, and ${start}`);
    return;
  }
  const isSamePeer = links.every((link, at) => isSameAddress(link.peer, peer.addresses[at] ?? ""));
  if (!isSamePeer) {
    throw refused(
      `${start}; a host that replaces it needs its address, or a change of cluster.yaml ` +
        "(see docs/recipes/replace-a-host.md); to begin again, first: lbctl cluster destroy",
    );
  }
  if (!isSame || readRecord(call.paths) === null) {
    throw refused(`${start}; to add an address or a server, leave out --peer`);
  }
  const { clusterName: name, profile, tokenTimeoutMs: token, transport, port } = config;
  const settings = Object.entries({ name, peerName: peer.name, profile, token, transport, port });
  const [option, value] =
    settings.find(([key, is]) => (call.text(key) ?? `${is}`) !== `${is}`) ?? [];
  if (option === undefined) return;
  throw refused(`${flagOf(option)} ${call.text(option)}: ${start}, which has ${value}`);
}

function flagOf(option: string): string {
  return `--${option.replace(/[A-Z]/g, "-$&").toLowerCase()}`;
}

/** Takes the first id that is free, also for a clone. */
function freeId(base: string, taken: Set<string>): string {
  for (let number = 1; ; number += 1) {
    const id = number === 1 ? base : `${base}${number}`;
    if (taken.has(id) || taken.has(`${id}-clone`)) continue;
    taken.add(id);
    return id;
  }
}

async function makePlan(call: Call, work: Work) {
  const { paths } = call;
  const { pair, cib, addition, addresses } = work;
  const ips = addresses.map(({ ip }) => ip);
  const described = await Promise.all(
    work.servers.map(({ id, name, parameters }) =>
      describeServer({ id, name, parameters }, ips, paths),
    ),
  );
  const isNew = (id: string): boolean => listServers(cib).every((one) => one.id !== id);
  const states = await Promise.all(described.map((one) => lookAtServer(one, isNew(one.id), paths)));
  const caFile = join(paths.etc, WITNESS_CA);
  const witnessCa =
    work.witness?.ca ?? (pair.config.witness?.caFile === caFile ? readText(caFile) : "");
  const recipe = { from: pair.local.name, servers: described, addresses, witnessCa };
  const query = { ...pair, recipe, servers: states };
  const [{ look, entrance, notes }, agent] = await Promise.all([
    lookAtHost(query),
    lookAtAgent(paths),
  ]);
  const status = agent.isRunning ? await call.getStatus() : null;
  const isWhole = status !== null && !isAlone(status);
  const isEmpty = cib === null || listPrimitives(cib).length === 0;
  const [added, addsServer] = [listAddedIds(addition), addition.servers.length > 0];
  if (cib !== null && isHeldOff(cib, pair.local.name)) {
    throw refused(`this host has not ended its join; run "lbctl init" on ${pair.peer.name}`);
  }
  if (!work.isFirstRun && status === null) {
    throw unreachable("lb-agent is not running; first: lbctl cluster start");
  }
  // The other host may have resources that this one has never heard of.
  if (!work.isFirstRun && !isWhole && (addsServer || isEmpty)) {
    throw refused(`${pair.peer.name} is offline, and this change needs both hosts`);
  }
  const certbot = await planCertbot(work.servers, paths);
  const isJoined = isWhole && cib !== null && listHolds(cib).length === 0;
  const updated = isJoined ? work.updates.map(({ id }) => id) : [];
  const copied = described.filter(({ id }) => [...added, ...updated].includes(id));
  const clients = await planInitPorts(call, entrance, { ...work, isJoined });
  const steps = [
    ...planHost(look),
    ...planFirewall(look),
    ...clients.steps,
    ...planCluster(call, work, agent.isRunning),
    ...(work.isFirstRun ? planAgent(agent, isEmpty && !isWhole) : []),
    ...planOwnFiles(work.ownFiles, cib),
    ...(added.length > 0 ? planServers(addition, cib) : []),
    ...work.updates.map(({ step }) => step),
    ...planBoot(agent, look),
    ...(isWhole ? copied.map((one) => planDeployment(one, pair)) : []),
    ...planAdoption(work.live),
    ...planAddresses(addition, cib),
    ...(addsServer && !isWhole ? [planCopy(pair, copied)] : []),
    ...certbot.steps,
  ];
  const title = `Plan for ${pair.local.name}, with ${pair.peer.name} as the other host`;
  const sequel = isWhole ? [] : describeSequel(work);
  const read = await readHostNeeds(
    isJoined && !addsServer ? [] : work.servers,
    ips,
    paths,
    pair.links[0] ?? { local: "", peer: "" },
  );
  const others = work.isFirstRun ? noteOtherPrograms(described, ips) : [];
  const ofHost = [...others, ...read.needs.notes, ...noteUnitFiles(read.unitFiles)];
  const needs = { ...read.needs, notes: ofHost };
  const hasUnit = hasSystemd() && !agent.lacksUnit;
  const ofUnit = [...noteBoot(agent), ...(work.founding ? noteNodeName(hasUnit, pair.peer) : [])];
  const plan = {
    title,
    steps,
    notes: [...needs.notes, ...work.notes, ...notes, ...clients.notes, ...certbot.notes, ...ofUnit],
    sequel,
  };
  return { plan, look, needs, isJoined, renewals: certbot.needs, recipe };
}

function planCluster(
  { paths }: Call,
  { pair, founding, witness }: Work,
  isRunning: boolean,
): readonly InitStep[] {
  const { profile, tokenTimeoutMs } = pair.config;
  const why = founding?.isVirtual ? ", for a virtual machine" : "";
  const steps: InitStep[] = [];
  if (founding !== null) {
    steps.push(
      {
        text: describeFiles(paths),
        run: [],
      },
      {
        text: `fail over after ${tokenTimeoutMs} ms of no heartbeat (--profile ${profile}${why})`,
        run: [founding.setup],
      },
    );
  }
  const hosts = witness?.add.words.flatMap((word) => /^host=(.*)/.exec(word)?.[1] ?? []) ?? [];
  const known = pair.config.witness?.hosts;
  const hostOf = (url: string): string => (URL.canParse(url) ? new URL(url).hostname : url);
  if (known && hosts.some((url) => !known.map(hostOf).includes(hostOf(url)))) {
    throw refused(`--witness: the witness is ${known.join(", ")}; see: lbctl quorum device --help`);
  }
  if (witness === null || known !== undefined) return steps;
  if (isRunning) {
    throw refused("--witness: this cluster runs already; use: lbctl quorum device add --all");
  }
  const ca = planWitnessCa(join(paths.etc, WITNESS_CA), witness.ca);
  return [...steps, ...ca, { text: `use ${hosts.join(", ")} as the witness`, run: [witness.add] }];
}

function planCopy({ peer }: Pair, servers: Recipe["servers"]): InitStep {
  const copied = namePaths(listCopied(servers));
  return { text: `copy to ${peer.name} when it joins: ${copied || "no file"}`, run: [] };
}

function planDeployment(server: Recipe["servers"][number], { peer }: Pair): InitStep {
  const copied = namePaths(listCopied([server]));
  const run = [command("lbctl", "resource", "deploy", server.id, "--yes")];
  const restarts =
    isUnit(server.name) && parseBoolean(server.parameters["deploy_restart"] ?? "") !== false;
  const effect = restarts ? "; that may restart it, and move the virtual IP" : "";
  return { text: `copy its configuration to ${peer.name}: ${copied}${effect}`, run };
}

/** The rest of the long way, for `--print-commands`. */
function describeSequel({ pair, servers }: Work): readonly string[] {
  return [
    `Then "lbctl init" prints the join secret for ${pair.peer.name}. Or, by hand:`,
    "  here:  lbctl cluster token",
    "  there: the commands above for status page, firewall, SELinux and units",
    "  there: lbctl cluster join - --enable --start",
    ...servers.map(({ id }) => `  here:  lbctl resource deploy ${id}`),
  ];
}

/** Waits until all runs, and says what is left to do. */
async function finish(
  call: Call,
  { pair, addition, isFirstRun }: Work,
  recipe: Recipe,
  { needs, renewals }: { needs: HostNeeds; renewals: RenewalNeeds | undefined },
) {
  const { paths, terminal } = call;
  const status = await awaitRunning(call, addition);
  const cib: Cib = await call.getCib();
  const { peer } = pair;
  const isAdded = addition.addresses.length > 0 && !isFirstRun && !isWaiting(paths);
  const isDone = isAdded || (!isAlone(status) && listHolds(cib).length === 0);
  const compared = isFirstRun || isAlone(status) ? recipe.addresses : addition.addresses;
  const [, isSame] = await Promise.all([
    isDone ? null : startWaiting(paths),
    compareAddresses(call, recipe, compared),
  ]);
  // Afterwards, because two readers at a time would each run the server's test.
  const site = isDone ? null : await readSiteAccess(paths);
  if (site === null) {
    terminal.out(judgeStatus(status).state);
    const names = addition.servers.map(({ name }) => name).join(" and ");
    if (names) terminal.out(`To prepare ${peer.name} for ${names} too, run there: lbctl init`);
    return;
  }
  const holder = status.resources.find(({ id }) => id === addition.leader)?.nodes[0];
  const but = isSame ? "" : ", but not the same sites as before";
  const alone = `Serving on ${holder}${but}. There is no failover until ${peer.name} has joined.`;
  terminal.out(isFirstRun && holder !== undefined ? alone : judgeStatus(status).state);
  const trial = call.has("witness") ? await tryWitness(readClusterTexts(paths.etc).config) : null;
  if (trial?.text) terminal.err(`Warning: ${renderWitnessTrial(trial)}`);
  const problem = readLastProblem(paths);
  if (problem !== "") terminal.out(forPipe(terminal, `The last join failed: ${problem}`));
  for (const line of await listAddressWarnings(call, cib)) terminal.err(forPipe(terminal, line));
  if (pair.config.witness === undefined && !status.isStonithEnabled && !call.has("witness")) {
    terminal.out(NO_WITNESS);
  }
  terminal.out(`On ${peer.name}, run "lbctl join -" and paste this join secret:`);
  terminal.data(
    encodeJoinLine(readClusterTexts(paths.etc), withAccess(recipe, site.access), needs, renewals),
  );
}

/** Requests each site at the new addresses and at one that its files name. True: all the same. */
async function compareAddresses(
  { paths, terminal }: Call,
  recipe: Recipe,
  addresses: Recipe["addresses"],
) {
  const here = Object.values(readInterfaces()).flatMap((all = []) => all);
  const own = here.filter(
    ({ address }) => !recipe.addresses.some(({ ip }) => isSameAddress(ip, address)),
  );
  const adopted = listAdopted(paths);
  let isSame = true;
  const noted = new Set<string>();
  for (const { ip } of addresses) {
    const sameFamily = own.filter(
      (one) => !one.internal && !one.scopeid && addressFamily(one.address) === addressFamily(ip),
    );
    const former = (sameFamily.find(({ cidr }) => isInSubnet(ip, cidr)) ?? sameFamily[0])?.address;
    const isNew =
      here.some(({ address }) => isSameAddress(address, ip)) &&
      !adopted.some((one) => one.ip === ip);
    if (former === undefined || !isNew) continue;
    // Any other difference is a balancer's choice of backend by the source of the request.
    if (!(await namesAddress(recipe.servers, former, paths))) continue;
    const sites = await checkSites(paths, recipe.servers, [former, ip]);
    // Each warning comes with its fix, and a note is the same for all addresses.
    for (const line of renderSites(sites)) {
      if (!noted.has(line)) terminal.out(forPipe(terminal, line));
      if (sites.untried.includes(line)) noted.add(line);
    }
    isSame &&= sites.findings.length === 0;
  }
  return isSame;
}

async function awaitRunning(call: Call, addition: Addition): Promise<ClusterStatus> {
  const ids = listAddedIds(addition);
  const own = (status: ClusterStatus) => status.resources.filter(({ id }) => ids.includes(id));
  const runs = (status: ClusterStatus): boolean =>
    ids.every((id) => own(status).some((one) => one.id === id && one.nodes.length > 0));
  const hasFailed = ({ failures }: ClusterStatus) =>
    failures.some(({ resource }) => ids.includes(resource));
  const status =
    (await untilStatus(
      call,
      (now) => ids.length === 0 || (isQuiet(now) && (runs(now) || hasFailed(now))),
    )) ?? (await call.getStatus());
  if (runs(status)) return status;
  throw failed(`${judgeStatus(status).state} The cause: lbctl status`);
}
