/** Adds the runtime state of HAProxy to its resource agent. */
import { isDeepStrictEqual } from "node:util";
import { compareText, type RuntimeItem } from "../../../base/index.ts";
import { isTouched, readText } from "../../../linux/host-checks/index.ts";
import type { LoadedServer } from "../../../linux/loaded-server.ts";
import type { ResourceAgent, ResourceAgentContext } from "../../contract.ts";
import { parseServerTimeMs } from "../../server-process/server-runtime.ts";
import { askEach, describeRunning, findWorker } from "../ask-haproxy.ts";
import { masterSocket } from "../server.ts";
import { readConfiguredRuntime } from "./configured-runtime.ts";
import { readEntries, writeEntries } from "./copy-entries.ts";
import { parsePatternFile } from "./pattern-lists.ts";
import { compareLists, type RunningHaproxy, readLists } from "./read-patterns.ts";
import {
  compareFrontends,
  compareServers,
  compareWeights,
  parseServerRows,
} from "./read-proxies.ts";
import { listFilledTables } from "./read-uncompared.ts";
import {
  commitCertificates,
  listCommittedFiles,
  listReplacedCertificates,
} from "./running-certificates.ts";
import { digestEntries, judgeReadings } from "./runtime-history.ts";

/** The same agent with `runtime`, and with a `describeLoaded` that knows of saved changes. */
export function withRuntime(agent: ResourceAgent): ResourceAgent {
  const open = async (context: ResourceAgentContext): Promise<RunningHaproxy | null> => {
    const loaded = await agent.describeLoaded?.(context);
    const server = loaded && (await describeRunning(context));
    return server ? { ...server, loaded, configured: await readConfiguredRuntime(server) } : null;
  };
  const ifRunning =
    <Result, Rest extends unknown[]>(
      act: (server: RunningHaproxy, ...rest: Rest) => Promise<Result>,
      otherwise: Result,
    ) =>
    async (context: ResourceAgentContext, ...rest: Rest): Promise<Result> => {
      const server = await open(context);
      return server === null ? otherwise : act(server, ...rest);
    };
  return {
    ...agent,
    describeLoaded: ifRunning(withFilesInForce, null),
    runtime: {
      list: ifRunning(listItems, []),
      listUncompared: ifRunning(
        async (server) => [
          ...(await listReplacedCertificates(server)),
          ...(await listFilledTables(server)),
        ],
        [],
      ),
      readEntries: ifRunning(readEntries, null),
      writeEntries: ifRunning(writeEntries, "haproxy is not running"),
      commitCertificates: ifRunning(commitCertificates, "haproxy is not running"),
      findShutdownTimeout: ifRunning(async ({ config }) => {
        const directive = "hard-stop-after";
        const ms = parseServerTimeMs(config.global(directive) ?? "", "ms");
        return ms === 0 ? null : { directive, ms };
      }, null),
    },
  };
}

async function listItems(server: RunningHaproxy): Promise<readonly RuntimeItem[]> {
  const worker = await findWorker(server);
  if (worker === null) return listUnreadable(server);
  const lists = await readLists(server);
  const [states, frontends] = await askEach(server, ["show servers state", "show stat -1 1 -1"]);
  const rows = parseServerRows(states ?? []);
  // Answers from both sides of a reload would look like an operator's change.
  if (lists === null || rows === null || worker !== (await findWorker(server))) {
    return listUnreadable(server);
  }
  const readings = [
    ...compareLists(server, lists),
    ...compareWeights(server, rows),
    compareServers(server, rows),
    compareFrontends(frontends ?? []),
  ];
  return judgeReadings(
    server.context,
    worker,
    readings.sort((a, b) => compareText(a.name, b.name)),
  );
}

/** A server without any socket, and without rules that write maps, has nothing to lose. */
function listUnreadable(server: RunningHaproxy): readonly RuntimeItem[] {
  const { config, configured } = server;
  const hasSocket = masterSocket(server) !== null || config.global("stats") !== null;
  const isWritten = configured.written.length > 0 || configured.writingLua !== "";
  if (!hasSocket && !isWritten) return [];
  const label = "maps, ACLs and weights (no answer on a local stats socket)";
  return [{ name: "all", label, state: "unknown", digest: "" }];
}

/** An edited map or certificate needs no reload if the same change was made through the socket. */
async function withFilesInForce(server: RunningHaproxy): Promise<LoadedServer | null> {
  const { loaded, config } = server;
  const touched = config.namedFiles.filter((path) => isTouched(loaded, path));
  const inForce = [...(await listCommittedFiles(server))];
  const isWanted = (path: string): boolean => touched.includes(path);
  const lists = (touched.length > 0 && (await readLists(server, isWanted))) || [];
  let items: readonly RuntimeItem[] | undefined;
  for (const { kind, path, entries } of lists) {
    if (entries === null) continue;
    const written = parsePatternFile(kind, readText(path));
    if (digestEntries(written) !== digestEntries(entries)) continue;
    if (!isDeepStrictEqual(written, entries)) {
      // The socket can only append. Without a change there, the new order is the edit.
      items ??= await listItems(server);
      if (items.find(({ name }) => name === path)?.changedAtWallMs === undefined) continue;
    }
    inForce.push(path);
  }
  return { ...loaded, readAtOnce: [...loaded.readAtOnce, ...inForce] };
}
