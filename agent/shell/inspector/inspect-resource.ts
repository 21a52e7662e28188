import {
  compareText,
  type Obstacle,
  OCF_STATUS,
  secretValues,
  withoutSecrets,
} from "../../../base/index.ts";
import type { ResourceAgent, ResourceAgentContext } from "../../../resource-agents/contract.ts";
import type { ComparedFact, ResourceInspection } from "../../core/model/index.ts";
import { reasonLine } from "../executor/index.ts";
import type { FileDigests } from "./file-digests.ts";
import type { UnreadFiles } from "./unread-files.ts";

/**
 * An agent without a readiness check is asked only once in this many inspections: each call costs a
 * shell.
 */
const VALIDATED_EACH = 10;
/** Limits for what one resource may say; an agent that says more is broken. */
const FINDINGS_MAX = 50;
const FACTS_MAX = 1000;
const REMEDY_MAX_CHARACTERS = 200;
/** Exit statuses of a monitor for a resource that runs. */
const RUNNING: ReadonlySet<number> = new Set([
  OCF_STATUS.ok,
  OCF_STATUS.promoted,
  OCF_STATUS.degraded,
  OCF_STATUS.degradedPromoted,
]);

/** The input of one inspection of a resource. */
export interface Look {
  readonly context: ResourceAgentContext;
  /** The result of the last inspection with the same parameters. */
  readonly before: ResourceInspection | undefined;
  readonly digests: FileDigests;
  readonly unread: UnreadFiles;
  /** Number of inspections before this one. */
  readonly pass: number;
  /**
   * True when the cluster has not started it here: if it runs anyway, it is a stray. Asked again
   * after the inspection, because the cluster may have started it meanwhile.
   */
  readonly isStoppedHere: () => boolean;
}

/** Asks an agent whether its resource could be started here, and what it reads here. */
export async function inspectResource(
  agent: ResourceAgent,
  look: Look,
): Promise<ResourceInspection> {
  const problems = await findProblems(agent, look);
  const facts = await listFacts(agent, look);
  const { findings: old, ...served } = await findOld(agent, look, facts);
  const findings = [...problems, ...old];
  const isStray = await runsUnasked(agent, look);
  const secrets = secretValues(look.context.parameters, agent.metadata.parameters);
  return {
    resource: look.context.resource,
    findings: findings.slice(0, FINDINGS_MAX).map(({ problem, remedy, summary, ...rest }) => ({
      ...rest,
      ...(summary === undefined ? {} : { summary: reasonLine(withoutSecrets(summary, secrets)) }),
      problem: reasonLine(withoutSecrets(problem, secrets)),
      remedy: reasonLine(withoutSecrets(remedy, secrets)).slice(0, REMEDY_MAX_CHARACTERS),
    })),
    facts,
    ...served,
    ...(isStray ? { isStray } : {}),
  };
}

async function findOld(
  agent: ResourceAgent,
  { context, unread }: Look,
  facts: readonly ComparedFact[],
) {
  const loaded = (await agent.describeLoaded?.(context)) ?? null;
  if (loaded === null) return { findings: [] };
  const listListeners = async () => (await agent.describeServed?.(context))?.listeners ?? [];
  return unread.find({ resource: context.resource, loaded, facts, listListeners });
}

/** Somebody may have started it by hand, or added its address: a failover would collide with it. */
async function runsUnasked(agent: ResourceAgent, look: Look): Promise<boolean> {
  const { context, before, pass, isStoppedHere } = look;
  if (!isStoppedHere()) return false;
  const isCheap = agent.checkReadiness !== undefined;
  if (!isCheap && before !== undefined && pass % VALIDATED_EACH !== 0) {
    return before.isStray === true;
  }
  const { status } = await agent.monitor(context);
  if (!isStoppedHere()) return false;
  if (RUNNING.has(status)) return true;
  // It may be running although its monitor fails: then there is a process to watch.
  return status === OCF_STATUS.error && ((await agent.watches?.(context)) ?? []).length > 0;
}

async function findProblems(
  agent: ResourceAgent,
  { context, before, pass }: Look,
): Promise<readonly Obstacle[]> {
  if (agent.checkReadiness !== undefined) return agent.checkReadiness(context);
  if (before !== undefined && pass % VALIDATED_EACH !== 0) return before.findings;
  const { status, reason } = await agent.validate(context);
  if (status === OCF_STATUS.ok || status === OCF_STATUS.unimplemented) return [];
  const words = reason === "" ? `its own check ended with status ${status}` : reason;
  return [{ severity: "blocks", problem: words, remedy: "" }];
}

async function listFacts(
  agent: ResourceAgent,
  { context, digests }: Look,
): Promise<readonly ComparedFact[]> {
  const items = (await agent.listCompared?.(context)) ?? [];
  const facts: ComparedFact[] = [];
  for (const item of items.slice(0, FACTS_MAX)) {
    const { kind, name } = item;
    const value = kind === "file" ? await digests.of(name) : item.value;
    facts.push({ kind, name, value: reasonLine(value) });
  }
  const key = ({ kind, name }: ComparedFact): string => `${kind} ${name}`;
  return facts.sort((a, b) => compareText(key(a), key(b)));
}
