/** `lbctl join`: prepares the second host, meets the first, and has it deploy the files. */

import { randomUUID } from "node:crypto";
import { hostname } from "node:os";
import { join } from "node:path";
import { type ClusterStatus, renderFinding, withoutAdvice } from "../../agent/core/model/index.ts";
import type { ClusterTexts } from "../../agent/wire/index.ts";
import { digestText, isSameAddress, visibleLine } from "../../base/index.ts";
import { setAwaitsFiles } from "../../resource-agents/external/unit-server/awaited-files.ts";
import { isTooLargeToCopy } from "../../site/files/former-files.ts";
import { Call, isRoot } from "../commands/call.ts";
import { hasCommonKey, joinWith } from "../commands/cluster/join-cluster.ts";
import { readSecretLine } from "../commands/cluster/read-secret-line.ts";
import { findInForce } from "../commands/configuration/kept-configurations.ts";
import { inspectNodes } from "../commands/resources/agent-commands.ts";
import { followTransfer } from "../commands/transfer-progress.ts";
import { failed, refused, unreachable } from "../ctl-error.ts";
import { askRoute } from "../doctor/check-network.ts";
import { checkSites, renderSites, wakeDeployer } from "../doctor/check-sites.ts";
import { digestAccess } from "../firewall/site-access.ts";
import {
  findClusterTexts,
  hasCluster,
  parseConfigText,
  readHost,
  requireAuthkeys,
} from "../host/cluster-texts.ts";
import { renderPutBack } from "../render/render-deployment.ts";
import { judgeStatus } from "../render/status/render-verdict.ts";
import { causesOf } from "../render/status/status-sections.ts";
import { openSession, type Session } from "../session.ts";
import { showProgress, withProgress } from "../terminal/progress.ts";
import { planJoinedCertbot } from "./adopt-certbot.ts";
import { listMissingApplications } from "./application-needs.ts";
import { askAddresses, NEVER_ANSWERED } from "./ask-addresses.ts";
import { listHolds, readAttributes, tellPeer } from "./await-join.ts";
import {
  carryOut,
  forPipe,
  isAlone,
  noteRunning,
  offerPlan,
  showNotes,
  until,
  untilStatus,
  withClaim,
} from "./carry-out.ts";
import {
  BROUGHT,
  describeFiles,
  listKeptFolders,
  noteBegun,
  noteEnded,
  runStep,
  topOf,
} from "./change-record.ts";
import {
  type ClientPlan,
  checkNewAddresses,
  type Entrance,
  listHostPorts,
  planLikeModel,
} from "./client-ports.ts";
import { answerFirstHost, notWaiting, provisionalName, renameNode } from "./greet-peer.ts";
import { listUnmet, NO_NEEDS, namePaths, planNeeds } from "./host-needs.ts";
import { lookAtAgent, lookAtHost } from "./look-at-host.ts";
import { listMissingSoftware, lookAtServer } from "./look-at-servers.ts";
import {
  command,
  type InitStep,
  type Note,
  noteBoot,
  planAgent,
  planBoot,
  planFirewall,
  planHost,
  planWitnessCa,
  reloadRestored,
} from "./plan-steps.ts";
import { ANY_ACCESS } from "./read-access.ts";
import { type Pair, pairOf, readPair } from "./read-pair.ts";
import { ownName, WITNESS_CA } from "./read-request.ts";
import { isUnit, listCopied, listNeeds, parseJoinLine, type Recipe } from "./recipe.ts";
import { planSelinux } from "./selinux-needs.ts";

/** Longest waits: for the agents to meet, for the first host to begin, and for the verdict. */
const MEETING_MAX_MS = 60_000;
const ANSWER_MAX_MS = 30_000;
const READY_MAX_MS = 60_000;
const DEPLOYMENT_MAX_MS = 900_000;
/** The time that an inspection usually takes. */
const INSPECTION_MS = 2000;
/** The reasons for which the status does not warn of a path yet. */
const UNDECIDED = ["new", "pending"];
const JOIN = command("lbctl", "cluster", "join", "-");

type JoinLine = ReturnType<typeof parseJoinLine>;

export async function runJoin(call: Call, words: readonly string[]): Promise<void> {
  if (words.length > 1 || (words[0] ?? "-") !== "-") {
    throw refused(
      "a secret among the arguments is visible to every user on this host: give it on standard " +
        'input, "lbctl join -"',
    );
  }
  if (!isRoot()) throw unreachable("join changes this host; run as root");
  if (process.stdin.isTTY)
    call.terminal.err('Paste the join secret that "lbctl init" printed (it is not echoed):');
  const line = parseJoinLine(await readSecretLine(process.stdin));
  const work = () => withProgress("Examining this host", () => joinPair(call, line));
  return call.has("plan") || call.has("printCommands")
    ? work()
    : withClaim(call.paths, "init", work);
}

/** Looks at this host, and plans its join. Throws for what the operator has to fix first. */
async function planJoin(call: Call, line: JoinLine) {
  const { texts, recipe, needs = NO_NEEDS } = line;
  const { paths } = call;
  const isMember = hasCluster(paths.etc);
  const pair = await findPair(call, texts);
  const first = pair.peer.name;
  if (pair.local.name === recipe.from) {
    throw refused(`this host has printed the join secret; expected it to be pasted on ${first}`);
  }
  const missing = listMissingSoftware(recipe.servers, first);
  const agent = await lookAtAgent(paths);
  const states = await Promise.all(
    (missing.length > 0 ? [] : recipe.servers).map((one) => lookAtServer(one, !isMember, paths)),
  );
  // The files of this host are about to be replaced.
  const servers = states.map((one) => ({ ...one, unread: "" }));
  const query = { ...pair, recipe, servers };
  const [{ look, entrance, notes }, ofNics] = await Promise.all([
    lookAtHost(query),
    noteNics(recipe, first),
  ]);
  const isWhole = agent.isRunning && listHolds(await call.getCib()).length === 0;
  const opening = planFirewall(look);
  const clients = planJoinPorts(entrance, recipe, isMember);
  const ca = planWitnessCa(join(paths.etc, WITNESS_CA), isMember ? "" : recipe.witnessCa);
  const certbot = planJoinedCertbot(line.renewals, first);
  const ofSite = [...(await planNeeds(needs, pair.peer)), ...(await planSelinux(needs.selinux))];
  const preparing = [...ofSite, ...planHost(look), ...ca, ...certbot.steps];
  const text = describeFiles(paths);
  const joining = isMember ? [] : [{ text, run: [JOIN] }];
  const starting = planAgent(agent, false);
  const atBoot = planBoot(agent, look);
  const copied = listCopied(recipe.servers);
  const all = namePaths(copied);
  const large = isWhole ? [] : copied.filter((path) => isTooLargeToCopy(path));
  const bringing: readonly InitStep[] =
    isWhole || all === "" ? [] : [{ text: `copy from ${first}, with a backup: ${all}`, run: [] }];
  const plan = {
    title: `Plan for ${hostname()}, with ${first} as the other host`,
    steps: [opening, clients.steps, preparing, joining, starting, atBoot, bringing].flat(),
    notes: [
      ...needs.notes.map((one) => ({ ...one, text: `from init on ${first}: ${one.text}` })),
      ...listMissingApplications(needs, first),
      ...notes,
      ...clients.notes,
      ...ofNics,
      ...noteLarge(large),
      ...certbot.notes,
      ...noteBoot(agent),
    ],
    sequel: recipe.servers.map(({ id }) => `on ${first}: lbctl resource deploy ${id}`),
  };
  const unmet = [...listUnmet(needs, first), ...(isWhole ? [] : clients.obstacles)];
  const obstacles = [...missing, ...(call.has("force") ? [] : unmet)];
  if (obstacles.length > 0) {
    showNotes(call, plan.notes);
    throw refused(...obstacles);
  }
  const saved = [...copied.filter((path) => !large.includes(path)), ...certbot.files];
  const parts = { opening, clients, preparing, starting, atBoot };
  return { plan, parts, pair, states, saved, isMember, isWhole };
}

function planJoinPorts(
  entrance: Entrance,
  recipe: JoinLine["recipe"],
  isMember: boolean,
): ClientPlan {
  const { from, access, addresses } = recipe;
  // The first host confirms its description only in the greeting, which a member has behind it.
  const model = { name: from, access, mayOpen: !isMember };
  const plan = planLikeModel(entrance, listNeeds(recipe), model);
  // The first host decides on the servers' ports. Other programs here get the addresses too.
  const others = listHostPorts().filter((need) => !access?.needs.includes(need));
  const bypass = checkNewAddresses(entrance, others, isMember ? [] : addresses.map(({ ip }) => ip));
  const renewal = plan.obstacles.length > 0 ? [noteNewSecret(from)] : [];
  return {
    ...plan,
    notes: [...plan.notes, ...renewal, ...bypass.notes],
    obstacles: [...plan.obstacles, ...bypass.obstacles],
  };
}

async function joinPair(call: Call, line: JoinLine): Promise<void> {
  const { recipe, needs = NO_NEEDS } = line;
  const { paths, terminal } = call;
  const { plan, parts, pair, states, saved, isMember, isWhole } = await planJoin(call, line);
  const { opening, clients, preparing, starting, atBoot } = parts;
  // Who pipes the line in has agreed, and could not answer.
  if (!(await offerPlan(call, plan, call.has("yes") || terminal.ask === undefined))) return;
  if (!isMember) noteRunning(paths, states);
  await carryOut(call, opening);
  if (isMember) await carryOut(call, preparing);
  else {
    const isUnchecked = call.has("force") && clients.steps.length === 0;
    const access = recipe.access && (isUnchecked ? ANY_ACCESS : digestAccess(recipe.access));
    const agreed = await greet(pair, { ...line, access }, () => carryOut(call, preparing));
    await carryOut(call, clients.steps);
    await joinWith(new Call(openSession({ ...terminal, out() {} }), {}), agreed);
  }
  // A member has had its files, unless its last join has failed.
  const stored = findInForce(paths.lib)?.cib;
  if (!isMember || (stored && listHolds(stored).length > 0)) holdUnits(call, recipe, true);
  await carryOut(call, starting);
  wakeDeployer(paths, recipe.servers);
  const status = await awaitMember(call, pair);
  const files = [...new Set(saved.map(topOf))];
  const reload = reloadRestored(states);
  // Each change of a unit has systemd reload for a second, in which the first host can work.
  await takeFiles(call, status, { files, reload, needs, recipe }, () => carryOut(call, atBoot));
  holdUnits(call, recipe, false);
  if (!isWhole) await forgetFailures(call);
  await reportPair(call, pair.peer.name, recipe).finally(() => {
    if (clients.warning !== undefined) terminal.err(clients.warning);
  });
}

/** Keeps the servers that are units from starting here without their files, or ends that. */
function holdUnits({ paths }: Call, { servers }: Recipe, isHeld: boolean): void {
  for (const { id, name } of servers) if (isUnit(name)) setAwaitsFiles(paths.run, id, isHeld);
}

/** The server of this host may have failed with the files that it had. */
async function forgetFailures(call: Call): Promise<void> {
  const { failures, localNode } = await call.getStatus();
  if (failures.every(({ node }) => node !== localNode)) return;
  await runStep(command("lbctl", "resource", "cleanup", `node=${localNode}`), call);
}

function noteNewSecret(first: string): Note {
  const text = `if the firewall of ${first} has changed since, print a new join secret there`;
  return { text, command: "lbctl init" };
}

function noteLarge(paths: readonly string[]): readonly Note[] {
  const text =
    `${namePaths(paths)}: too large for a backup on this host. Replaced files are kept, ` +
    'but "lbctl cluster destroy" will not put them back';
  return paths.length === 0 ? [] : [{ text, command: "" }];
}

/** Throws unless this host is the one that the line is for. */
async function findPair({ paths }: Call, texts: ClusterTexts): Promise<Pair> {
  const config = await parseConfigText(texts.config);
  if (hasCluster(paths.etc)) {
    if (hasCommonKey(findClusterTexts(paths.etc), texts)) return readPair(paths);
    throw refused("this host is in another cluster; to leave that, first: lbctl cluster destroy");
  }
  const { addresses } = readHost();
  const isHere = (one: string): boolean => addresses.some((own) => isSameAddress(own, one));
  const other = config.nodes.filter((node) => !node.addresses.some(isHere));
  if (other.length === 2) {
    const both = config.nodes.map((node) => node.addresses.join(",")).join(" and ");
    throw refused(`the join secret is for the hosts ${both}, and this host has neither address`);
  }
  if (other[0]?.name === ownName()) {
    throw refused(`both hosts are called ${ownName()}; first: hostnamectl set-hostname NAME`);
  }
  return pairOf(config);
}

/** Throws for an address that this host could not hold. An interface of another name is a note. */
async function noteNics({ addresses }: Recipe, first: string): Promise<readonly Note[]> {
  const routes = await Promise.all(addresses.map(({ ip }) => askRoute(ip)));
  return addresses.flatMap(({ id, ip, nic }, at) => {
    const { type, nic: own = null } = routes[at] ?? {};
    if (nic === "" || nic === "lo" || type === "local" || own === null || own === nic) return [];
    const text = `${ip} belongs on ${own} here and on ${nic} on ${first}; to let each host find it`;
    return [
      {
        text: `${text}, with a restart of the address`,
        command: `lbctl resource update ${id} nic=`,
      },
    ];
  });
}

/** Meets the first host. Returns the files of the cluster, with the name that it has given us. */
async function greet(
  { config, local, peer, links }: Pair,
  { texts, access }: { readonly texts: ClusterTexts; readonly access: string | undefined },
  meanwhile: () => Promise<void>,
) {
  showProgress(`Waiting for ${peer.name} to answer`);
  const [link = { local: "", peer: "" }] = links;
  const keyHex = requireAuthkeys(texts.authkey).authkeyHex;
  const joining = { link, port: config.port, keyHex, first: peer.name, name: ownName() };
  const { digest } = await answerFirstHost({ ...joining, access }, meanwhile);
  const renamed = renameNode(texts.config, provisionalName(local.addresses[0] ?? ""), ownName());
  const agreed = [texts.config, renamed].find((one) => digestText(one) === digest);
  if (agreed !== undefined) return { ...texts, config: agreed };
  throw refused(
    `cluster.yaml on ${peer.name} has changed since; "lbctl init" there prints a new join secret`,
  );
}

/** Waits until this host has the configuration: it hears of the resources before that. */
export async function awaitMember(
  session: Pick<Session, "withAgent">,
  { config, peer, links }: Pair,
): Promise<ClusterStatus> {
  showProgress(`Waiting for the agent of ${peer.name}`);
  const isMet = async (status: ClusterStatus): Promise<boolean> =>
    status.dc !== "" &&
    !isAlone(status) &&
    (await session.withAgent((agent) => agent.getCib())).resources.length > 0;
  const status = await untilStatus(session, isMet, AbortSignal.timeout(MEETING_MAX_MS));
  if (status !== null) return status;
  throw failed(
    `the agents do not hear each other; on ${peer.name}, see that lb-agent runs, and open UDP ` +
      `${config.port} and ${config.port + 1} for ${links.map(({ local }) => local).join(", ")}`,
  );
}

/** Asks the first host for a deployment, if it still keeps the addresses for that reason. */
async function takeFiles(
  call: Call,
  status: ClusterStatus,
  {
    needs,
    recipe,
    ...undo
  }: Pick<InitStep, "files" | "reload"> & Required<Pick<JoinLine, "needs" | "recipe">>,
  meanwhile: () => Promise<void>,
) {
  const { paths, terminal } = call;
  const first = status.nodes.find(({ name }) => name !== status.localNode)?.name ?? "";
  const isHeld = async (): Promise<boolean> => listHolds(await call.getCib()).length > 0;
  const keptBefore = listKeptFolders(paths);
  let answer = "";
  if (await isHeld()) {
    showProgress("Making a backup of this host's files");
    noteBegun(paths, { key: BROUGHT, ...undo });
    const id = randomUUID();
    await tellPeer(call, status, call.has("force") ? `${id} force` : id);
    await meanwhile();
    const endTransfer = followTransfer(paths.run, `Copying the files from ${first}`);
    const hears = (isEnough: () => boolean) => async (): Promise<boolean> => {
      const now = await call.getStatus();
      if (isAlone(now)) throw failed(`contact with ${first} was lost; ${notWaiting(first)}`);
      const { other } = readAttributes(now);
      answer = other.startsWith(`${id} `) ? other.slice(id.length + 1) : "";
      return isEnough() || (answer !== "working" && !(await isHeld()));
    };
    if (
      await until(
        hears(() => answer !== ""),
        ANSWER_MAX_MS,
      )
    ) {
      await until(
        hears(() => answer !== "working"),
        DEPLOYMENT_MAX_MS,
      );
    }
    endTransfer();
  } else await meanwhile();
  if (readAttributes(await call.getStatus()).own !== "") await tellPeer(call, status, "");
  showProgress("Recording the changed files");
  const changed = noteEnded(paths, BROUGHT);
  if (await isHeld()) {
    if (answer === "" || answer === "working") throw failed(notWaiting(first));
    // The deployment has removed the marks, and its undo has brought the stock files back.
    holdUnits(call, recipe, true);
    const again = '(then run "lbctl join -" here again)';
    // The deployment knows only that a page fails.
    const [missing] = listMissingApplications(needs, first);
    const cause = missing && [missing.text, missing.command].filter(Boolean).join(": ");
    throw failed(
      cause === undefined
        ? `could not copy the files; on ${first}: ${answer} ${again}`
        : `the site does not work here: ${cause} ${again}`,
    );
  }
  const copies = listKeptFolders(paths).filter((folder) => !keptBefore.includes(folder));
  if (changed.length > 0) terminal.out(`Paths changed: ${changed.length}.`);
  if (copies.length > 0) terminal.out(`The files that were replaced are ${renderPutBack(copies)}`);
}

/** The verdict, once both hosts have been checked with the new files. */
export async function reportPair(
  call: Call,
  first: string,
  { addresses, servers }: Recipe,
): Promise<void> {
  const { terminal } = call;
  const isReady = ({ readiness, pending, findings, drift }: ClusterStatus): boolean =>
    pending.length === 0 &&
    drift.comparedAtWallMs !== 0 &&
    readiness.map(withoutAdvice).every(({ state }) => state === "ready" || state === "active") &&
    findings.every(({ affects, code }) => affects !== "service" || code === NEVER_ANSWERED);
  const isGood = (now: ClusterStatus): boolean => {
    // The hosts are known to be equal only after an inspection of the new files.
    const { differenceCount, listed = [], uncompared = [] } = now.drift;
    const isOpen = [...listed, ...uncompared].some(({ reason }) => UNDECIDED.includes(reason));
    return differenceCount === 0 && !isOpen && isReady(now) && judgeStatus(now).tone === "good";
  };
  showProgress("Checking both hosts, and comparing their pages");
  let status = await call.getStatus();
  const inspected = AbortSignal.timeout(INSPECTION_MS);
  const isSettled = async (): Promise<boolean> => {
    // The deployment has asked for an inspection, and another one would have to wait for that.
    status = (await untilStatus(call, isGood, inspected)) ?? status;
    if (isGood(status)) return true;
    await call.withAgent((agent) => inspectNodes(agent, { ...terminal, err: () => {} }));
    status =
      (await untilStatus(call, isReady, AbortSignal.timeout(1000))) ?? (await call.getStatus());
    return isReady(status);
  };
  const compare = () => checkSites(call.paths, servers, "hosts");
  const [isWell, early] = await Promise.all([until(isSettled, READY_MAX_MS), compare()]);
  if (isWell && !status.findings.some(({ code }) => code === NEVER_ANSWERED))
    status = { ...status, findings: [...status.findings, ...(await askAddresses(status))] };
  const { state, tone } = judgeStatus(status);
  if (!isWell) throw failed(`${state} The cause: lbctl status`);
  const holder = status.resources.find(({ id }) => id === addresses[0]?.id)?.nodes[0] ?? first;
  const standby = status.nodes.find(({ name }) => name !== holder)?.name;
  // The first comparison may have met a server that was still starting.
  const compareAgain = async () => {
    if (early.findings.length === 0) return compare();
    await call.withAgent((agent) => inspectNodes(agent, { ...terminal, err: () => {} }));
    return checkSites(call.paths, servers, "hosts", async () => (await call.getStatus()).drift);
  };
  const sites = renderSites(early).length === 0 ? early : await compareAgain();
  for (const line of renderSites(sites)) terminal.out(line);
  const warned = ["readiness-warning", "standby-cannot-serve", NEVER_ANSWERED];
  for (const found of causesOf(status).filter(({ code }) => warned.includes(code)))
    terminal.out(`Warning: ${visibleLine(renderFinding(found))}`);
  const missing = status.findings.filter(({ code }) => code === "data-missing");
  for (const { text, fix } of missing) {
    terminal.out(`Warning: ${visibleLine(text)}`);
    if (fix !== "") terminal.out(`  To copy it: ${visibleLine(fix)}`);
  }
  if (sites.findings.length > 0) {
    terminal.out(`Serving on ${holder}. ${standby} would not serve the same sites.`);
    terminal.out("It has joined, and takes over after a failure. To compare again: lbctl doctor");
    return;
  }
  terminal.out(tone === "good" ? `Serving on ${holder}. ${standby} is ready.` : state);
  const { differenceCount } = status.drift;
  if (differenceCount > 0)
    terminal.out(
      forPipe(
        terminal,
        `Differences between the hosts: ${differenceCount}. To list them: lbctl drift`,
      ),
    );
  if (missing.length > 0) return;
  terminal.out(`To try a move: lbctl node standby ${holder}, then lbctl node unstandby ${holder}`);
  if (servers.length > 0)
    terminal.out(
      `  Standby stops the server of ${holder}, so first send all clients to ${addresses[0]?.ip}.`,
    );
  terminal.out("To check both hosts and the network: lbctl doctor");
}
