/** Plans the configuration from the old files: from a CIB, rgmanager or keepalived. */
import { checkCib } from "../../agent/core/configuration/index.ts";
import type { Cib, NodeName, Problem } from "../../agent/core/model/index.ts";
import { childOf, planImport } from "../cib-xml/index.ts";
import { badOldConfig, type FileReading, ImportLines } from "./old-cluster.ts";
import { readKeepalived } from "./read-keepalived.ts";
import { type FilePart, inFile, type OldFiles } from "./read-old-files.ts";
import { countElements, readServices, SERVICE_ELEMENTS_MAX } from "./read-rgmanager.ts";
import { KIND_NAMES } from "./recognize-file.ts";

const BARE_HOST = {
  servers: [],
  hasScriptUser: false,
  readScript: () => "",
  isUnsafe: () => false,
};

/** The configuration with its lines; `cib` is null when the files hold no resources. */
export interface ResourcePlan {
  readonly cib: Cib | null;
  readonly part: FilePart | null;
  readonly problems: readonly Problem[];
}

/**
 * Plans the resources for a cluster with these nodes (null: unknown). If there is a CIB, the
 * services of rgmanager are ignored, because rgmanager did not run alongside Pacemaker. `local` is
 * the node of this host, whose keepalived.conf is the first; null: unknown.
 */
export function planResources(
  { cib, services, cluster, keepalived }: OldFiles,
  nodes: readonly NodeName[] | null,
  map: ReadonlyMap<NodeName, NodeName>,
  local: NodeName | null = null,
): ResourcePlan {
  if (keepalived !== null) {
    const reading: FileReading = { lines: new ImportLines(), problems: [] };
    const hosts = local === null ? [] : [local, ...(nodes ?? []).filter((each) => each !== local)];
    const made = readKeepalived({ ...reading, host: BARE_HOST, ...keepalived, nodes: hosts });
    const { file } = keepalived;
    const part = { file, what: KIND_NAMES.keepalived, lines: reading.lines.lines };
    const problems = reading.problems.length > 0 ? reading.problems : checkCib(made, hosts);
    return { cib: made, part, problems: inFile(file, problems) };
  }
  if (cib !== null) {
    // If another file lists the nodes, `--map` may name nodes that only that file has.
    const known = cluster.nodes.length === 0 ? map : mapOf(cib.document, map);
    const plan = planImport(cib.document, { nodes, map: known });
    const own = new ImportLines();
    if (services !== null && childOf(services.rm, "service") !== null) {
      const text = `the resources come from ${cib.file}`;
      own.drop(`rm of ${services.file}`, text, services.rm.line);
    }
    const part = { file: cib.file, what: KIND_NAMES.cib, lines: [...plan.lines, ...own.lines] };
    return { cib: plan.cib, part, problems: inFile(cib.file, plan.problems) };
  }
  if (services === null) return { cib: null, part: null, problems: [] };
  const count = countElements(services.rm);
  if (count > SERVICE_ELEMENTS_MAX) {
    const path = `${services.file}: line ${services.rm.line}: rm`;
    const expected = `at most ${SERVICE_ELEMENTS_MAX} elements`;
    const problem = badOldConfig(path, `${count}`, expected);
    return { cib: null, part: null, problems: [problem] };
  }
  const lines = new ImportLines();
  const rename = (name: NodeName): NodeName => map.get(name) ?? name;
  const made = readServices({ rm: services.rm, lines, nodes: nodes ?? [], rename });
  const part = { file: services.file, what: "services of rgmanager", lines: lines.lines };
  // Without a resource there is nothing to replace a configuration with.
  if (made.resources.length === 0) return { cib: null, part, problems: [] };
  return { cib: made, part, problems: inFile(services.file, checkCib(made, nodes ?? [])) };
}

/** The entries of the map for nodes that the document has. */
function mapOf(
  { input }: NonNullable<OldFiles["cib"]>["document"],
  map: ReadonlyMap<NodeName, NodeName>,
): ReadonlyMap<NodeName, NodeName> {
  const names = new Set(input.cib.nodes.map(({ name }) => name));
  return new Map([...map].filter(([from]) => names.has(from)));
}
