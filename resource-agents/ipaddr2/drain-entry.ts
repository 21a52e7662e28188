/** Reads and changes the entry of an address in the drain record, during one of its operations. */

import type { AddressEntry, DrainEntries, RuleKind, RuleSpec } from "../../linux/drain-port.ts";
import { DrainStore, reconcile, sinceBootMs } from "../../linux/drain-state/index.ts";
import type { ResourceAgentContext } from "../contract.ts";

/** The share of an operation's time for a change. An nft that hangs must not make a stop fail. */
const SHARE = { adding: 1 / 4, removing: 1 / 8 } as const;

export function entryOf(context: ResourceAgentContext): AddressEntry {
  return entriesOf(context).entryOf(context.resource);
}

export function updateEntry(context: ResourceAgentContext, change: AddressEntry): void {
  entriesOf(context).updateEntry(context.resource, change);
}

/** Puts all of the rules in the place of those of their kinds, or none. Null, or why it failed. */
export async function addRules(
  context: ResourceAgentContext,
  ip: string,
  specs: readonly RuleSpec[],
): Promise<string | null> {
  const rules = specs.map((spec) => [spec.kind, { spec, ip, table: "", atMs: sinceBootMs() }]);
  updateEntry(context, Object.fromEntries(rules));
  const failed = await entriesOf(context).reconcile(Math.ceil(context.timeoutMs * SHARE.adding));
  const entry = entryOf(context);
  const ids = specs.map((spec) => (spec.kind === "tunnel" ? spec.nic : entry[spec.kind]?.table));
  const [problem = null] =
    failed === null ? ["nft did not end in time"] : ids.flatMap((id) => failed.get(id ?? "") ?? []);
  const kinds = specs.map(({ kind }) => kind);
  if (problem !== null) await removeRules(context, kinds);
  return problem;
}

/** Costs nothing if the address has no such rules. */
export async function removeRules(context: ResourceAgentContext, kinds: readonly RuleKind[]) {
  const entries = entriesOf(context);
  const present = kinds.filter((kind) => entries.entryOf(context.resource)[kind] !== undefined);
  if (present.length === 0 && entries.hasLeftovers !== true) return;
  entries.updateEntry(context.resource, Object.fromEntries(present.map((one) => [one, undefined])));
  await entries.reconcile(Math.ceil(context.timeoutMs * SHARE.removing));
}

/** Without a daemon the file is the only state, and later operations retry a failed removal. */
function entriesOf(context: ResourceAgentContext): DrainEntries & { hasLeftovers?: boolean } {
  if (context.drains !== undefined) return context.drains.entries;
  const warn = (problem: string): void => context.log(problem, "warning");
  const store = new DrainStore(context.runFolder, warn, context.resource);
  store.save();
  return {
    hasLeftovers: Object.values(store.record.installed).some(({ version }) => version === null),
    entryOf: (resource) => store.entryOf(resource),
    updateEntry: (resource, change) => {
      store.updateEntry(resource, change);
      store.save();
    },
    reconcile: async (maxMs) => {
      const tools = { run: context.run, callMaxMs: Math.ceil(maxMs / 2) };
      const { failed, leftovers } = await reconcile(store, tools);
      for (const problem of leftovers) warn(problem);
      return failed;
    },
  };
}
