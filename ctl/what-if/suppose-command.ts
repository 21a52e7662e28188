/** The scheduler's input after a command that does not change the configuration. */

import {
  applyForgetting,
  applyForgettingAway,
  type Forgetting,
} from "../../agent/core/history/index.ts";
import {
  type Cib,
  type Command,
  type NodeHistory,
  type NodeName,
  type ResourceId,
  type SchedulerInput,
  withoutNumber,
} from "../../agent/core/model/index.ts";
import { changeHistory } from "./carry-out-transition.ts";
import { primitiveIdsOf } from "./picture.ts";
import type { Effect } from "./plan-effects.ts";

/** The input after the command. `local` is the node on which the command is given. */
export function supposeCommand(
  input: SchedulerInput,
  command: Command,
  local: NodeName,
): SchedulerInput {
  switch (command.kind) {
    case "cleanup":
    case "refresh":
      return changeHistories(input, command, command.kind);
    case "failcountReset":
      return changeHistories(input, command, "failures");
    case "restartResource":
      return changeHistories(input, { node: null, ...command }, "restart");
    case "setTransientAttributes":
      return setAttributes(input, command.node, command.values);
    case "useClusterFile":
    case "reloadResource": // Nothing starts or stops by these.
      return input;
    case "unblockQuorum":
      return { ...input, isQuorate: true };
    case "stopNode": {
      const names = command.isWholeCluster ? input.nodes.map(({ name }) => name) : [local];
      const leaving = { standby: "on", shutdown: "1" };
      return names.reduce((world, name) => setAttributes(world, name, leaving), input);
    }
  }
}

function changeHistories(
  input: SchedulerInput,
  { resource, node }: { readonly resource: ResourceId | null; readonly node: NodeName | null },
  what: Forgetting,
): SchedulerInput {
  const nodes = input.nodes.filter(({ name }) => node === null || name === node);
  return nodes.reduce(
    (world, { name, presence }) =>
      changeHistory(world, name, (history) => {
        const ids = meantIds(input.cib, history, resource);
        return presence === "online"
          ? ids.reduce((changed, id) => applyForgetting(changed, id, what), history)
          : applyForgettingAway(history, ids, what, resource !== null);
      }),
    input,
  );
}

/**
 * The effects, with the true reason where the command is a restart: the scheduler itself would only
 * say that a definition has changed.
 */
export function tellCommand(
  effects: readonly Effect[],
  command: Command,
  { cib }: SchedulerInput,
): readonly Effect[] {
  if (command.kind !== "restartResource") return effects;
  const ids = primitiveIdsOf(cib, command.resource);
  return effects.map((effect) => {
    const { what, resource, from } = effect;
    const isMeant =
      resource !== null && (ids.includes(resource) || ids.includes(withoutNumber(resource)));
    if (!isMeant || what !== "restart") return effect;
    const why = "a restart was requested";
    return { ...effect, reason: `restarts on ${from}: ${why}`, why: [why] };
  });
}

/** Ids under which a node keeps the history of a resource; null: of all resources. */
function meantIds(
  cib: Cib,
  { resources, failcounts }: NodeHistory,
  resource: ResourceId | null,
): readonly ResourceId[] {
  const known = new Set([...resources, ...failcounts].map((entry) => entry.resource));
  if (resource === null) return [...known];
  const ids = primitiveIdsOf(cib, resource);
  return [...known].filter((id) => ids.includes(id) || ids.includes(withoutNumber(id)));
}

function setAttributes(
  input: SchedulerInput,
  node: NodeName,
  values: Readonly<Record<string, string>>,
): SchedulerInput {
  return changeHistory(input, node, (history) => {
    const merged = Object.entries({ ...history.attributes, ...values });
    return {
      ...history,
      attributes: Object.fromEntries(merged.filter(([, value]) => value !== "")),
    };
  });
}
