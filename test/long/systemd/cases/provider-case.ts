/** Planned moves of an address that a model of a provider routes, here on the client's side. */
import { join } from "node:path";
import { monotonicMs } from "../../../lab/clock.ts";
import { PROVIDER, ROUTER } from "../../../lab/networks/index.ts";
import { repositoryRoot } from "../../../lab/repository-root.ts";
import { killGroup, mustRun, runCommand, startCommand } from "../../../lab/run-command.ts";
import { complain, complainOfFailures } from "../judge.ts";
import type { Outcome } from "../outcome.ts";
import { LIMIT_MS, type Pair, type Parts, show, until, WAIT } from "../pair.ts";
import { Recorder } from "../recorder.ts";
import { NAMES, PATIENCE_MS } from "../two-machines.ts";

const SLOW_MS = 40_000;
const ADDRESS = "192.168.33.50";
/** The provider's command-line tool. These hosts have no curl. */
const TOOL = `fetch("${PROVIDER}/" + process.argv[2]).then(async (answer) => {
  if (answer.ok) return console.log(await answer.text());
  console.error("HTTP", answer.status);
  process.exit(1);
});`;
const COMMANDS =
  "assign_command='node /run/provider assign?$LB_NODE' owner_command='node /run/provider owner'";

const tell = (words: string) => ["curl", "-fs", `${PROVIDER}/${words}`];

/** The provider refuses one move, and needs 40 s for the next. */
export async function slowProvider(pair: Pair, parts: Parts): Promise<Outcome> {
  const root = repositoryRoot();
  const model = [join(root, "test/lab/networks/provider-model.ts"), ROUTER, ADDRESS];
  const hosts = NAMES.map((one) => `${one.name}=${one.address}`);
  const provider = startCommand(
    [process.execPath, "--import=./scripts/typescript.mjs", ...model, ...hosts],
    {
      cwd: root,
    },
  );
  const recorder = new Recorder(ADDRESS, PATIENCE_MS);
  recorder.follow(pair.machines);
  try {
    await until(
      "the provider answers",
      LIMIT_MS,
      async () => (await runCommand(tell("withdraw"))).status === 0,
    );
    for (const machine of pair.machines) await show(pair, machine, "cat >/run/provider", TOOL);
    const words = `api-address ip=${ADDRESS} ${COMMANDS} meta allow-migrate=true`;
    await show(pair, parts.active, `lbctl resource create provided ${words} ${WAIT}`);
    await show(pair, parts.active, `lbctl resource move provided ${parts.active.name} ${WAIT}`);
    await recorder.untilServed(1000, LIMIT_MS);
    const outcome = await moveTwice({ ...pair, recorder }, parts);
    await show(pair, parts.active, `lbctl resource delete provided ${WAIT}`);
    return outcome;
  } finally {
    killGroup(provider);
    await recorder.close();
  }
}

async function moveTwice(pair: Pair, { active, passive }: Parts): Promise<Outcome> {
  const at = monotonicMs();
  const move = () =>
    active.run(["lbctl", "resource", "move", "provided", passive.name], { timeoutMs: LIMIT_MS });
  await mustRun(tell("refuse?true"));
  const refused = await move();
  await mustRun(tell("refuse?false"));
  await mustRun(tell(`delay?${SLOW_MS}`));
  const slowAt = monotonicMs();
  const slow = await move();
  const tookMs = Math.round(monotonicMs() - slowAt);
  await pair.recorder.untilServed(1000, LIMIT_MS);
  const figures = pair.recorder.figures(at);
  return {
    figures,
    notes: [refused.stderr.trim(), `the slow move took ${tookMs} ms`],
    complaints: [
      ...complain(refused.status !== 1 || !refused.stderr.includes("403"), "no refusal is named"),
      ...complain(slow.status !== 0 || tookMs < SLOW_MS, `the slow move: ${slow.stderr}`),
      ...complain(figures.served !== passive.name, `${figures.served} serves`),
      ...complainOfFailures(figures),
    ],
  };
}
