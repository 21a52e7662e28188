// The searches of search.ts and cut-search.ts, shared among worker processes.

import { fork } from "node:child_process";
import { WORKER_FLAGS } from "./batch.ts";
import { type CutOrder, type CutScope, listCutCases } from "./cut-search.ts";
import { countScenarios, type SearchOrder } from "./search.ts";

/** Scenarios that a worker gets at once. */
const PART_SIZE = 300;
/** Broken rules after which a search ends early. */
const BROKEN_MAX = 20;

/** How a search has ended. */
export interface SearchResult {
  readonly played: number;
  /** All are of the shortest length at which any rule breaks. */
  readonly broken: readonly string[];
  readonly cpuMs: number;
}

/** Plays all sequences of up to `lengthMax` events with the simulator in `scriptPath`. */
export async function runSearch(
  scriptPath: string,
  {
    lengthMax,
    workers,
    network,
    token,
    everySetting,
    only,
  }: { lengthMax: number; workers: number } & Pick<
    SearchOrder,
    "network" | "token" | "everySetting" | "only"
  >,
): Promise<SearchResult> {
  const children = Array.from({ length: workers }, () =>
    fork(scriptPath, { execArgv: WORKER_FLAGS }),
  );
  const broken: string[] = [];
  const sum = { played: 0, broken, cpuMs: 0 };
  try {
    for (let length = 1; length <= lengthMax && sum.broken.length === 0; length++) {
      const count = countScenarios({ length, everySetting, only, network, token });
      let from = 0;
      const work = async (child: (typeof children)[number]): Promise<void> => {
        while (from < count && sum.broken.length < BROKEN_MAX) {
          const order = {
            length,
            from,
            to: Math.min(count, from + PART_SIZE),
            network,
            token,
            everySetting,
            only,
          };
          from = order.to;
          const part = await askWorker(child, { search: order });
          sum.played += order.to - order.from;
          sum.cpuMs += part.cpuMs;
          broken.push(...part.broken);
          console.error(`${order.to} of ${count} with ${length} events; ${broken.length} broken`);
        }
      };
      await Promise.all(children.map(work));
    }
  } finally {
    for (const child of children) child.removeAllListeners().kill("SIGKILL");
  }
  return sum;
}

/** Plays the sequences of cut-search.ts, and prints each finding at once: it may run for hours. */
export async function runCutSearch(
  scriptPath: string,
  { workers, ...scope }: CutScope & { readonly workers: number },
): Promise<SearchResult> {
  const count = listCutCases(scope).length;
  const broken: string[] = [];
  const sum = { played: 0, broken, cpuMs: 0 };
  let from = 0;
  const work = async (): Promise<void> => {
    const child = fork(scriptPath, { execArgv: WORKER_FLAGS });
    try {
      while (from < count) {
        const cuts = { ...scope, from, to: Math.min(count, from + PART_SIZE) };
        from = cuts.to;
        const part = await askWorker(child, { cuts });
        sum.played += cuts.to - cuts.from;
        sum.cpuMs += part.cpuMs;
        broken.push(...part.broken);
        for (const scenario of part.broken) console.log(scenario);
        console.error(`${sum.played} of ${count} sequences; ${broken.length} broken`);
      }
    } finally {
      child.removeAllListeners().kill("SIGKILL");
    }
  };
  await Promise.all(Array.from({ length: workers }, work));
  return sum;
}

function askWorker(
  child: ReturnType<typeof fork>,
  order: { readonly search: SearchOrder } | { readonly cuts: CutOrder },
): Promise<Pick<SearchResult, "broken" | "cpuMs">> {
  return new Promise((resolve, reject) => {
    child.removeAllListeners();
    child.once("message", (message) => resolve(JSON.parse(JSON.stringify(message))));
    child.once("exit", (status) => reject(new Error(`worker of the search: status ${status}`)));
    child.send(order);
  });
}
