/**
 * The first host's part in a join. `init` leaves it behind as a process that ends with the join.
 *
 *   calling ──an answer──▶ prepared ──the peer is a member, and asks──▶ deploying ──▶ ended
 *
 * To prepare, it keeps the addresses on this host and gives the peer's node its host name. Once
 * both agents run, the hosts talk by a transient node attribute each.
 */

import { randomUUID } from "node:crypto";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Cib, ClusterStatus } from "../../agent/core/model/index.ts";
import { isClusterName } from "../../agent/wire/index.ts";
import { digestText, JOIN_HOLD, oneLine } from "../../base/index.ts";
import { readText, statOf } from "../../linux/host-checks/index.ts";
import { readStoredList } from "../../site/inventory/index.ts";
import { CtlError, failed, orError } from "../ctl-error.ts";
import { wakeDeployer } from "../doctor/check-sites.ts";
import { hasSystemd, isUnitActive } from "../host/agent-process.ts";
import {
  hasCluster,
  readClusterTexts,
  requireAuthkeys,
  writeClusterTexts,
} from "../host/cluster-texts.ts";
import { startNode } from "../host/own-process.ts";
import type { Paths } from "../paths.ts";
import type { Session } from "../session.ts";
import { shareCertbot } from "./adopt-certbot.ts";
import {
  findClaim,
  GLANCE_MS,
  isAlone,
  until,
  untilStatus,
  WAIT_MAX_MS,
  withClaim,
} from "./carry-out.ts";
import { ownArguments, runStep } from "./change-record.ts";
import {
  bindSocket,
  CALL_EVERY_MS,
  openGreeting,
  type PeerAnswer,
  provisionalName,
  renameNode,
  sealGreeting,
} from "./greet-peer.ts";
import { listTouched, type NamedServer } from "./look-at-servers.ts";
import { command } from "./plan-steps.ts";
import { confirmAccess } from "./read-access.ts";
import { listAddresses, listServers, readPair } from "./read-pair.ts";
import { adviseInclude } from "./unit-notes.ts";

/** The second host writes `ID` or `ID force`; the first `ID working` or `ID PROBLEM`. */
export const JOIN_ATTRIBUTE = "lbctl-join";
const JOB = "await-join";
const UNIT = "lb-await-join.service";
/** It starts Node.js in the SELinux domain of the agent. */
const PACKAGED_NODE = "/usr/libexec/lb-cluster/node";
const WAITING_MAX_MS = 24 * 3_600_000;
/** After a greeting the ports are the agent's, which would count calls as bad packets. */
const QUIET_MS = 8000;
/** Time between two looks at the status while the second host's agent is expected. */
const EXPECTING_MS = 100;
const PROBLEM_MAX = 600;

/** The constraints of a join that has not ended. */
export function listHolds({ constraints }: Cib): readonly string[] {
  return constraints.map(({ id }) => id).filter((id) => id.startsWith(JOIN_HOLD));
}

/** True for the node that they keep the addresses off. Its files must go nowhere. */
export function isHeldOff(cib: Cib, node: string): boolean {
  return listHolds(cib).some((id) => !id.endsWith(`-on-${node}`));
}

/** The reason why the last join has failed on this host; "": none has. */
export function readLastProblem(paths: Paths): string {
  return readText(join(paths.run, `${JOB}.problem`));
}

function noteProblem(paths: Paths, problem: string): void {
  const path = join(paths.run, `${JOB}.problem`);
  if (problem === "") rmSync(path, { force: true });
  else writeFileSync(path, problem, { mode: 0o600 });
}

export function isWaiting(paths: Paths): boolean {
  return findClaim(paths, JOB) !== null;
}

/** Starts the process that waits, unless it runs. In a unit it outlives the terminal. */
export async function startWaiting(paths: Paths): Promise<void> {
  if (isWaiting(paths)) return;
  const words = [...ownArguments(), "init", "--await-join"];
  if (hasSystemd()) {
    const node = existsSync(PACKAGED_NODE) ? PACKAGED_NODE : process.execPath;
    const options = ["--quiet", "--collect", `--unit=${UNIT}`, "--description=lbctl init"];
    // The other host waits for an answer, also if this process is killed during the deployment.
    const again = ["--property=Restart=on-abnormal", "--property=RestartSec=5"];
    // Without a claim the unit is just starting or ending.
    await orError(runStep(command("systemctl", "stop", UNIT)));
    await runStep(command("systemd-run", ...options, ...again, node, ...words));
  } else startNode(words, { cwd: "/" });
  if (await until(() => isWaiting(paths), WAIT_MAX_MS, GLANCE_MS)) return;
  throw failed(`the wait for the other host has not begun; look at: journalctl --unit ${UNIT}`);
}

export async function stopWaiting(paths: Paths): Promise<void> {
  const pid = findClaim(paths, JOB);
  if (pid !== null) process.kill(pid, "SIGTERM");
  await until(() => !isWaiting(paths), WAIT_MAX_MS);
  noteProblem(paths, "");
}

/** Waits for the second host, for a day at most. It ends when both are members of a whole pair. */
export function awaitJoin(session: Session): Promise<void> {
  return withClaim(session.paths, JOB, async () => {
    const calls = await openCalls(session);
    const endsAtMs = performance.now() + WAITING_MAX_MS;
    try {
      while (performance.now() < endsAtMs && hasCluster(session.paths.etc)) {
        const status = await orError(session.withAgent((agent) => agent.getStatus()));
        if (status instanceof CtlError) await sleep(CALL_EVERY_MS);
        else if (isAlone(status)) await calls.callFor(4 * CALL_EVERY_MS);
        else if ((await orError(serveMember(session, status))) === true) return;
        else await sleep(calls.isPeerExpected() ? EXPECTING_MS : CALL_EVERY_MS);
      }
    } finally {
      calls.close();
    }
  });
}

/** Calls the second host, and prepares for each new answer. */
async function openCalls(session: Session) {
  const { paths, terminal } = session;
  const { config, links } = await readPair(paths);
  const { local = "", peer = "" } = links[0] ?? {};
  const socket = await bindSocket(local, 0);
  const state = { id: randomUUID(), heard: "", prepared: "", problem: "" };
  let quietUntilMs = 0;
  const isPeerExpected = (): boolean => performance.now() < quietUntilMs;
  const keyOf = (): string => requireAuthkeys(readClusterTexts(paths.etc).authkey).authkeyHex;
  let keyHex = keyOf();
  const call = (): void => {
    if (isPeerExpected()) return;
    keyHex = keyOf();
    const digest = digestText(readClusterTexts(paths.etc).config);
    const packet = sealGreeting({ kind: "call", ...state, digest }, keyHex);
    for (const port of [config.port, config.port + 1]) socket.send(packet, port, peer, () => {});
  };
  let answer: PeerAnswer | null = null;
  let wake = (): void => {};
  socket.on("message", (packet) => {
    const greeting = openGreeting(packet, keyHex);
    if (greeting?.kind !== "answer" || greeting.call !== state.id) return;
    if (greeting.isDone) quietUntilMs = performance.now() + QUIET_MS;
    else answer = greeting;
    if (greeting.id !== state.heard) wake();
  });
  const callFor = async (ms: number): Promise<void> => {
    for (let spentMs = 0; spentMs < ms; spentMs += CALL_EVERY_MS) {
      if (answer !== null && answer.id !== state.prepared) {
        const { id, name, access } = answer;
        state.heard = id;
        call();
        const calling = setInterval(call, CALL_EVERY_MS);
        const error = await orError(prepare(session, name, access)).finally(() =>
          clearInterval(calling),
        );
        const problem = error instanceof CtlError ? oneLine(error.message, PROBLEM_MAX) : "";
        Object.assign(state, { prepared: id, problem });
        noteProblem(paths, problem);
        terminal.out(`${name} (${peer}) joins${problem && `: ${problem}`}`);
      }
      if (isPeerExpected()) return sleep(EXPECTING_MS);
      call();
      await new Promise<void>((resolve) => {
        wake = resolve;
        setTimeout(resolve, CALL_EVERY_MS);
      });
    }
  };
  return { callFor, isPeerExpected, close: () => socket.close() };
}

/** Every part looks first, so that a second join finishes what the first has left. */
async function prepare(session: Session, hostName: string, access?: string): Promise<void> {
  const { paths } = session;
  await confirmAccess(paths, access);
  const { local, peer } = await readPair(paths);
  const cib = await session.withAgent((agent) => agent.getCib());
  for (const { id } of listServers(cib).length === 0 ? [] : listAddresses(cib)) {
    const hold = `${JOIN_HOLD}${id}-on-${local.name}`;
    if (listHolds(cib).includes(hold)) continue;
    const rule = [`constraint-id=${hold}`, "score=-INFINITY", "#uname", "ne", local.name];
    await runStep(command("lbctl", "constraint", "location", id, "rule", ...rule), session);
  }
  const provisional = provisionalName(peer.addresses[0] ?? "");
  // Only systemd can restart the agent without a stop of its resources.
  const mayRename = isUnitActive() && isClusterName(hostName) && hostName !== local.name;
  const name = peer.name === provisional && mayRename ? hostName : peer.name;
  if (name !== peer.name) {
    const { config, authkey } = readClusterTexts(paths.etc);
    writeClusterTexts(paths.etc, { config: renameNode(config, provisional, name), authkey });
  }
  const hasName = (status: ClusterStatus) => status.nodes.some((one) => one.name === name);
  if (!hasName(await session.withAgent((agent) => agent.getStatus()))) {
    await runStep(command("systemctl", "restart", "--no-block", "lb-agent.service"));
    const isBack = (status: ClusterStatus) => hasName(status) && status.dc !== "";
    if ((await untilStatus(session, isBack)) === null) throw failed("lb-agent has not come back");
  }
  await session.withAgent(async (agent) => {
    const now = await agent.getCib();
    if (name === provisional || now.nodes.every((one) => one.name !== provisional)) return;
    const others = now.nodes.filter((one) => one.name !== name);
    const nodes = others.map((one) => (one.name === provisional ? { ...one, name } : one));
    await agent.apply([{ kind: "replaceConfiguration", cib: { ...now, nodes } }]);
  });
  wakeDeployer(paths, listServers(cib));
}

/** Deploys the files when the peer asks for them. True once the pair is whole. */
async function serveMember(session: Session, status: ClusterStatus): Promise<boolean> {
  const cib = await session.withAgent((agent) => agent.getCib());
  const holds = listHolds(cib);
  if (holds.length === 0 || isHeldOff(cib, status.localNode)) return true;
  const { own, other } = readAttributes(status);
  const [id = "", force] = other.split(" ");
  const [answered, state] = own.split(" ");
  if (id === "" && hasDeployedSince(session.paths, cib)) {
    await session.withAgent((agent) => agent.apply([{ kind: "deleteConstraints", ids: holds }]));
    noteProblem(session.paths, "");
    await tellPeer(session, status, "");
    return true;
  }
  if (id === "" || (answered === id && state !== "working")) return false;
  await tellPeer(session, status, `${id} working`);
  const bring = async (): Promise<void> => {
    await refuseUnread(session, cib);
    await deployAll(session, listServers(cib), force !== undefined);
    await shareCertbot(session);
    await session.withAgent((agent) => agent.apply([{ kind: "deleteConstraints", ids: holds }]));
  };
  const error = await orError(bring());
  const problem = error instanceof CtlError ? oneLine(error.message, PROBLEM_MAX) : "";
  noteProblem(session.paths, problem);
  session.terminal.out(problem || "the other host has the files");
  await tellPeer(session, status, problem && `${id} ${problem}`);
  return problem === "";
}

/** True if the operator has deployed each server after a join had failed. */
function hasDeployedSince(paths: Paths, cib: Cib): boolean {
  const failedAtMs = statOf(join(paths.run, `${JOB}.problem`))?.mtimeMs ?? Number.POSITIVE_INFINITY;
  return listServers(cib).every(({ id }) => {
    const list = readStoredList(paths.lib, id);
    return list?.revisions.some((one) => one.state === "deployed" && one.atWallMs > failedAtMs);
  });
}

/** A deployment would load such files into the server that has the clients, or take them back. */
async function refuseUnread(session: Session, cib: Cib): Promise<void> {
  const touched = await Promise.all(listServers(cib).map((one) => listTouched(one, session.paths)));
  const { readiness, localNode } = await session.withAgent(async (agent) => {
    // The agent knows whether their content has changed, and takes seconds to say so.
    if (touched.flat().length > 0) await agent.inspectNow((await agent.getStatus()).localNode);
    return agent.getStatus();
  });
  const found = readiness.find(({ node }) => node === localNode)?.findings ?? [];
  const unread = found.find(({ code }) => code === "files-unread");
  if (unread !== undefined) throw failed(`${unread.text}; first: ${unread.fix}`);
}

/**
 * One server's stock configuration may have the port that another needs, until it gets its own
 * files. So those that fail are tried again, as long as another one has succeeded.
 */
async function deployAll(
  session: Session,
  servers: readonly NamedServer[],
  isForced: boolean,
): Promise<void> {
  const errors = new Map<NamedServer, CtlError>();
  for (const server of servers) {
    const error = await orError(deploy(session, server.id, isForced));
    if (error instanceof CtlError) errors.set(server, error);
  }
  const [server, first] = [...errors][0] ?? [];
  if (server === undefined || first === undefined) return;
  if (errors.size < servers.length) return deployAll(session, [...errors.keys()], isForced);
  const advice = oneLine(await adviseInclude(server, session.paths), PROBLEM_MAX / 2);
  if (advice === "") throw first;
  throw failed(`${oneLine(first.message, PROBLEM_MAX - advice.length - 1)} ${advice}`);
}

function deploy(session: Session, id: string, isForced: boolean): Promise<void> {
  // The joining host gets this configuration, whatever it has. Its other files may be data.
  const options = ["--yes", "--overwrite"];
  return runStep(
    command("lbctl", "resource", "deploy", id, ...options, ...(isForced ? ["--force"] : [])),
    session,
  );
}

/** The join attribute of this node, and that of its peer. */
export function readAttributes({ nodes, localNode }: ClusterStatus) {
  const attributeOf = (isOwn: boolean): string =>
    nodes.find(({ name }) => (name === localNode) === isOwn)?.attributes[JOIN_ATTRIBUTE] ?? "";
  return { own: attributeOf(true), other: attributeOf(false) };
}

/** "" removes the attribute. */
export async function tellPeer(session: Session, { localNode }: ClusterStatus, text: string) {
  const values = { [JOIN_ATTRIBUTE]: text };
  await session.withAgent((agent) =>
    agent.runCommand({ kind: "setTransientAttributes", node: localNode, values }),
  );
}
