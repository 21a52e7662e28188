/** Waits until backends pass a health check: for `lbctl backend check`, and before an `enable`. */
import type { CheckedBackend } from "../../../agent/core/model/index.ts";
import { visibleLine } from "../../../base/index.ts";
import { askNode } from "../../agent-client/ask-node.ts";
import { CtlError, failed, orError, refused } from "../../ctl-error.ts";
import type { Call } from "../call.ts";
import { type Hosts, poll, readBoth } from "./await-backends.ts";
import { type Chosen, chooseBackends } from "./choose-backends.ts";
import { listGroups } from "./read-backends.ts";

type Checked = CheckedBackend & { readonly node: string };

/** The value of `--health`. Throws if it is none of its three forms. */
export function parseHealth(call: Call): string | undefined {
  const given = call.text("health");
  if (given === undefined || given === "port") return given;
  const isUrl = /^https?:\/\/\S+$/.test(given) && URL.canParse(given);
  if (isUrl || /^\/\S*$/.test(given)) return given;
  throw refused(
    visibleLine(`--health '${given}': expected a path such as /health, a URL, or port`),
  );
}

/** `lbctl backend check`. */
export async function checkBackends(call: Call, words: readonly string[]): Promise<void> {
  const [waitMs, check] = [call.waitMs() ?? 0, parseHealth(call)];
  const hosts = await readBoth(call, { depth: "read" });
  const chosen = chooseBackends(listGroups(hosts), words, null);
  const endsAtMs = performance.now() + waitMs;
  for (const line of await awaitHealthy(call, { hosts, chosen, check }, endsAtMs)) {
    call.terminal.out(line);
  }
}

/**
 * Returns when each backend has passed from the active host, with a line that says which check that
 * was. Throws at the limit.
 */
export async function awaitHealthy(
  call: Call,
  asked: {
    readonly hosts: Hosts;
    readonly chosen: readonly Chosen[];
    readonly check?: string | undefined;
  },
  endsAtMs: number,
): Promise<readonly string[]> {
  const { hosts, check } = asked;
  // An order may outlive its backend.
  const names = asked.chosen.flatMap(({ name, address }) => (address === undefined ? [] : name));
  const isFresh = openFreshness(call.waitMs() !== null);
  const look = async () => {
    const answers = await askHosts(call, hosts, { names, ...(check !== undefined && { check }) });
    const active = answers.filter(({ isActive }) => isActive);
    const deciding = (active.length > 0 ? active : answers).flatMap(({ results }) => results);
    const others = answers
      .flatMap(({ results }) => results)
      .filter((one) => !deciding.includes(one));
    const impossible = deciding.find(({ result }) => result === "impossible");
    if (impossible !== undefined) {
      const advice = "name another check, such as --health /health or --health port";
      throw failed(
        visibleLine(`nothing was changed: ${impossible.name}: ${impossible.problem}; ${advice}`),
      );
    }
    const problems = [
      ...names.flatMap((name) =>
        deciding.some((one) => one.name === name) ? [] : `no running server has ${name}`,
      ),
      ...deciding.flatMap((one) => (one.result === "failed" ? explainFailure(one) : [])),
      ...deciding.flatMap((one) =>
        isFresh(one)
          ? []
          : `the server's health check of ${one.name} may be from before its restart`,
      ),
    ];
    return { deciding, others, problem: problems[0] ?? null };
  };
  const { deciding, others, problem } = await poll(endsAtMs, look, call.terminal.err);
  if (problem !== null) throw failed(visibleLine(`nothing was changed: ${problem}`));
  for (const one of others.filter(({ result }) => result === "failed")) {
    call.terminal.err(visibleLine(`Warning: ${explainFailure(one)}`));
  }
  return [...new Set(deciding.map((one) => visibleLine(describePass(one, check))))];
}

/** The answers of the hosts that can check. Throws if none can. */
async function askHosts(
  call: Call,
  hosts: Hosts,
  query: { names: readonly string[]; check?: string },
) {
  const ask = async ({ node, isActive }: Hosts[number]) => {
    const results = await call.withAgent((agent) =>
      orError(askNode(agent, node, { kind: "backendChecks", ...query })),
    );
    if (results instanceof CtlError) return results;
    return { isActive, results: results.map((one): Checked => ({ ...one, node })) };
  };
  const all = await Promise.all(hosts.filter(({ answer }) => answer === "listed").map(ask));
  const answers = all.flatMap((one) => (one instanceof CtlError ? [] : one));
  if (answers.length === 0 && all[0] instanceof CtlError) throw all[0];
  return answers;
}

/** A server's verdict counts once it has changed, or has lasted for longer than it can lag. */
function openFreshness(waits: boolean): (one: Checked) => boolean {
  const beganAtMs = performance.now();
  const hasFailed = new Set<string>();
  return ({ node, name, result, lagMs }) => {
    if (result !== "passed") hasFailed.add(`${node} ${name}`);
    return !waits || hasFailed.has(`${node} ${name}`) || performance.now() - beganAtMs >= lagMs;
  };
}

function explainFailure({ name, node, problem }: Checked): string {
  return `${name} is not healthy for ${node}: ${problem}`;
}

function describePass({ name, by }: Checked, check: string | undefined): string {
  if (by === "server") return `${name} passes the server's health check`;
  if (by === "path") return `${name} answers ${check}`;
  const advice = check === undefined ? "; to check a page, add --health PATH" : "";
  return `${name} accepts connections, and only its port was checked${advice}`;
}
