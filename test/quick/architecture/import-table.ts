// The import table of the house style, as data: the folders that each folder may import.

import {
  type Finding,
  findingAt,
  type Import,
  importsOf,
  isTest,
  type SourceFile,
} from "./source.ts";

interface Row {
  /** A file, or a folder and all below it; `*` stands for one name. The first match counts. */
  readonly files: string;
  /** Prefixes of what may be imported besides the own folder and `base`, such as `library:`. */
  readonly mayImport: readonly string[];
  readonly testsMayImport?: readonly string[];
}

const BASE = "base/";
const MODEL = "agent/core/model/";
const CORE = "agent/core/";
const PORTS = "agent/ports/";
const DRIVER = "agent/driver/";
const WIRE = "agent/wire/";
const RECORDING = "agent/recording/";
const AGENTS = "resource-agents/";
const LINUX = "linux/";
const API = "proto/";
const SITE = "site/";
const SITE_INDEX = "site/index.ts";
const SITE_PLAN = "site/plan/";
const DEPLOYMENT = "agent/core/deployment/";
const XML = "xml/";
const MIGRATIONS = "migrations/";
const PAGES = "linux/web-checks/page.ts";
const OUTSIDE = ["node:", "library:"];

/** Resource agents import nothing of the daemon. */
const SHARED_BY_AGENTS = [
  "linux/certbot/index.ts",
  "linux/command-result.ts",
  "linux/drain-port.ts",
  "linux/drain-state/index.ts",
  "linux/find-program.ts",
  "linux/helper-process.ts",
  "linux/host-checks/",
  "linux/in-rounds.ts",
  "linux/json-records.ts",
  "linux/kernel-addresses.ts",
  "linux/loaded-server.ts",
  "linux/nft/index.ts",
  "linux/obstacles.ts",
  "linux/web-checks/",
  "resource-agents/backend-states.ts",
  "resource-agents/contract.ts",
  "resource-agents/node-attributes.ts",
  "resource-agents/state-file.ts",
  "resource-agents/track-state.ts",
  "resource-agents/user-script.ts",
  "resource-agents/server-process/",
];

/** The modules of the core. Another one is a decision of the team, not of a commit. */
const CORE_MODULES = [
  "agent",
  "arbitration",
  "configuration", // Pure changes to the CIB and their validation.
  "deployment", // Changes the files of a server on both hosts, or on neither.
  "execution", // Skips, undoes and repairs operations.
  "fencing",
  "guard", // Decides when the heartbeat process may hold an address.
  "history",
  "journal", // The course of events, from both nodes.
  "inspection", // Compares what should be the same on both nodes.
  "membership",
  "messaging", // Ordered messages between the two members of one ring.
  "model",
  "quorum",
  "replication",
  "scheduler",
  "service-watch", // Finds out whether the other host would serve clients better.
  "transition",
  "witness", // Picks the node that may serve when they do not hear each other.
];

const AGENT = "agent/core/agent/";

/**
 * The layers of the agent, lowest first. A folder may import those of lower layers, and none of its
 * own layer. docs/architecture.md says what belongs where.
 */
const AGENT_LAYERS = [
  ["state"],
  ["queries"],
  ["status", "updates"],
  ["operations"],
  [
    "alerts",
    "aside",
    "changes",
    "checks",
    "drains",
    "drill",
    "fencing",
    "keepers",
    "plan",
    "ring",
    "takeover",
  ],
  ["dispatch"],
];

const AGENT_ROWS = AGENT_LAYERS.flatMap((layer, height): readonly Row[] => {
  const below = AGENT_LAYERS.slice(0, height).flatMap((names) =>
    names.map((name) => `${AGENT}${name}/`),
  );
  const modules = CORE_MODULES.filter((name) => name !== "agent").map((name) => `${CORE}${name}/`);
  // A test of a part may drive it through the whole step.
  const testsMayImport = [AGENT];
  return layer.map((name) => ({
    files: `${AGENT}${name}/`,
    mayImport: [...modules, ...below],
    testsMayImport,
  }));
});

const IMPORT_TABLE: readonly Row[] = [
  { files: BASE, mayImport: [] },
  { files: MODEL, mayImport: [] },
  ...AGENT_ROWS,
  // A new folder needs its place in a layer.
  { files: `${AGENT}*/`, mayImport: [] },
  { files: AGENT, mayImport: [CORE] },
  { files: "agent/core/*/", mayImport: [MODEL] },
  // Compares the tables of real kernels.
  { files: "agent/shell/inspector/read-routing.host.test.ts", mayImport: [CORE, "agent/shell/"] },
  { files: CORE, mayImport: [CORE] },
  { files: MIGRATIONS, mayImport: [MODEL, DEPLOYMENT, "agent/core/configuration/", SITE_PLAN] },
  { files: PORTS, mayImport: [MODEL] },
  { files: DRIVER, mayImport: [CORE, PORTS, WIRE] },
  { files: WIRE, mayImport: [MODEL, "node:crypto", "node:zlib"] },
  // Steps of the driver as files that can be repeated; as pure as the core but for its own memory.
  { files: RECORDING, mayImport: [CORE, DRIVER, WIRE] },
  // The agent's end of the process that guards the addresses asks by the rules of the guard.
  {
    files: "agent/shell/heartbeat-process/",
    mayImport: ["agent/core/guard/", "agent/shell/", MODEL, WIRE, AGENTS, LINUX, ...OUTSIDE],
  },
  // Makes the calls of resource agents that the core decides on.
  {
    files: "agent/shell/executor/",
    mayImport: ["agent/core/execution/", "agent/shell/", MODEL, PORTS, AGENTS, LINUX, ...OUTSIDE],
  },
  // Follows the stops of units that the core has found to be planned.
  {
    files: "agent/shell/unit-stops.ts",
    mayImport: ["agent/core/execution/", "agent/shell/", MODEL, AGENTS, LINUX, API, ...OUTSIDE],
  },
  // Sends the probes that the core decides on, and reads what clients get.
  {
    files: "agent/shell/service-probes/",
    mayImport: [
      "agent/core/service-watch/",
      "agent/shell/",
      MODEL,
      PORTS,
      AGENTS,
      LINUX,
      ...OUTSIDE,
    ],
  },
  // The site's files. Plans are pure; the other folders survey the hosts and carry plans out.
  { files: SITE_PLAN, mayImport: [DEPLOYMENT, MODEL, "library:diff"] },
  { files: "site/files/", mayImport: [DEPLOYMENT, SITE, AGENTS, LINUX, ...OUTSIDE] },
  {
    files: "site/inventory/",
    mayImport: [DEPLOYMENT, "agent/core/configuration/", SITE, AGENTS, LINUX, ...OUTSIDE],
  },
  {
    files: SITE,
    mayImport: [
      DEPLOYMENT,
      "agent/core/configuration/",
      "agent/core/service-watch/",
      "agent/shell/",
      MODEL,
      AGENTS,
      LINUX,
      API,
      ...OUTSIDE,
    ],
  },
  {
    files: "agent/shell/inspector/",
    mayImport: ["agent/shell/", SITE_INDEX, MODEL, PORTS, WIRE, AGENTS, LINUX, API, ...OUTSIDE],
  },
  { files: "agent/shell/", mayImport: [MODEL, PORTS, WIRE, AGENTS, LINUX, API, XML, ...OUTSIDE] },
  // The composition roots give the resource agents to the ports that run them.
  {
    files: "agent/",
    mayImport: ["agent/", AGENTS, LINUX, SITE_INDEX, "proto/ask-deployer.ts", ...OUTSIDE],
  },
  // The definition of the API, and how both sides find it.
  { files: API, mayImport: OUTSIDE },
  // Lists and runs the agents of this host by itself, also while no daemon runs.
  { files: "ctl/local-agents/", mayImport: [CORE, AGENTS, LINUX, SITE, ...OUTSIDE] },
  // Looks at this host as the agents do, also before there is a cluster.
  {
    files: "ctl/doctor/",
    mayImport: [CORE, WIRE, "ctl/", LINUX, ...OUTSIDE],
  },
  // Reads the packet filters of this host.
  { files: "ctl/firewall/", mayImport: [MODEL, "ctl/command-line.ts", LINUX] },
  // Asks the agents about servers that no cluster runs yet.
  { files: "ctl/init/", mayImport: [API, CORE, WIRE, AGENTS, LINUX, SITE, "ctl/", ...OUTSIDE] },
  // Commands use both of these: the answers to what-if questions, and the texts made of answers.
  { files: "ctl/what-if/", mayImport: [CORE, WIRE, "ctl/list-words.ts", "ctl/parse/"] },
  {
    files: "ctl/render/",
    mayImport: [
      CORE,
      "ctl/cib-xml/",
      "ctl/list-words.ts",
      "ctl/local-agents/",
      "ctl/parse/",
      "ctl/what-if/",
    ],
  },
  // The tree of commands uses the layout of help; what needs that tree is in ctl/describe/.
  { files: "ctl/help/", mayImport: ["library:commander"] },
  { files: "ctl/cib-xml/", mayImport: [CORE, WIRE, XML, "ctl/", ...OUTSIDE] },
  // Follows the includes of keepalived.conf as the agents follow those of their servers.
  {
    files: "ctl/cluster-import/",
    mayImport: [CORE, WIRE, "ctl/", "resource-agents/server-process/expand-glob.ts", ...OUTSIDE],
  },
  { files: "ctl/drill/", mayImport: [API, CORE, WIRE, "ctl/", PAGES, ...OUTSIDE] },
  { files: "ctl/report/", mayImport: [CORE, RECORDING, "ctl/", ...OUTSIDE] },
  { files: "ctl/", mayImport: [API, CORE, WIRE, "linux/json-file.ts", ...OUTSIDE] },
  // Runs in a browser: of the product it has types and pure functions alone.
  {
    files: "cockpit/",
    mayImport: [
      "agent/core/inspection/",
      "agent/core/journal/",
      MODEL,
      "ctl/drill/render-drill.ts",
      "ctl/render/history/render-timeline.ts",
      "library:preact",
    ],
  },
  // Agents of other projects describe themselves in XML.
  { files: "resource-agents/external/", mayImport: [...SHARED_BY_AGENTS, XML, ...OUTSIDE] },
  // An agent imports no other agent.
  { files: "resource-agents/*/", mayImport: [...SHARED_BY_AGENTS, ...OUTSIDE] },
  { files: AGENTS, mayImport: [AGENTS, LINUX, ...OUTSIDE] },
  { files: LINUX, mayImport: OUTSIDE },
  { files: XML, mayImport: ["library:saxes"] },
  {
    files: "test/host/conformance/reconcile-once.ts",
    mayImport: ["agent/shell/drains/", AGENTS, LINUX],
  },
  {
    files: "test/host/conformance/probe-once.ts",
    mayImport: [CORE, "agent/shell/service-probes/", "site/deploy/", AGENTS, LINUX, ...OUTSIDE],
  },
  { files: "test/host/conformance/", mayImport: [AGENTS, LINUX, "test/lab/", ...OUTSIDE] },
  // It judges what operators read.
  { files: "test/sim/judge/headline.ts", mayImport: [CORE, "ctl/render/", "test/sim/"] },
  { files: "test/sim/mixed-pair.ts", mayImport: [CORE, "test/sim/", "test/support/", "node:"] },
  { files: "test/sim/headline.test.ts", mayImport: [CORE, "ctl/render/"] },
  // The product's own code counts the records of a generated site.
  {
    files: "test/sim/days/",
    testsMayImport: ["linux/nft/index.ts"],
    mayImport: [
      CORE,
      "agent/shell/service-probes/",
      "test/support/rating/",
      "test/sim/",
      ...OUTSIDE,
    ],
  },
  { files: "test/sim/judge/", mayImport: [CORE, "test/support/rating/", "test/sim/"] },
  { files: "test/sim/", mayImport: [CORE, PORTS, DRIVER, WIRE, RECORDING, ...OUTSIDE] },
];

/** Imports that a test may have besides those of its row: testing tools and shared helpers. */
const TESTS_MAY_IMPORT = ["node:", "library:mocha", "library:fast-check", "test/"];

/** Folders that open stores, and so may import `migrations/` besides what their row allows. */
const OPENS_STORES =
  /^(?:agent\/(?:core\/agent|node|recording|shell|wire)|ctl|site(?!\/plan\/)|test)\//;

/** Folders whose files other than `index.ts` are private to them. */
const MODULES =
  /^(?:agent\/(?:core\/[^/]+|wire|shell|ports|driver|recording)|base|migrations|xml)\//;

/** Imports that the table does not allow. Files outside of the table are not looked at. */
export function checkImportTable(files: readonly SourceFile[]): readonly Finding[] {
  return files.flatMap((file) => {
    const row = IMPORT_TABLE.map((each) => ownFolder(file.path, each)).find(
      (each) => each !== null,
    );
    if (row === undefined || row === null) return [];
    const forTests = isTest(file) ? [...TESTS_MAY_IMPORT, ...(row.testsMayImport ?? [])] : [];
    const migrations = OPENS_STORES.test(file.path) ? [MIGRATIONS] : [];
    const allowed = [row.folder, BASE, ...row.mayImport, ...migrations, ...forTests];
    return importsOf(file)
      .filter(({ target }) => !allowed.some((prefix) => matches(target, prefix)))
      .map((each) => report(file, each, `${row.folder} may not import ${each.target}`));
  });
}

/** Imports that close a circle of files of the product, also those of types alone. */
export function checkNoCircles(files: readonly SourceFile[]): readonly Finding[] {
  const product = files.filter(({ path }) => !path.startsWith("test/"));
  const byPath = new Map(product.map((file) => [file.path, file]));
  const done = new Set<string>();
  const visit = (file: SourceFile | undefined, before: readonly string[]): readonly Finding[] => {
    if (file === undefined || done.has(file.path)) return [];
    done.add(file.path);
    const way = [...before, file.path];
    return importsOf(file).flatMap((each) => {
      const index = way.indexOf(each.target);
      if (index < 0) return visit(byPath.get(each.target), way);
      return [report(file, each, `circle: ${[...way.slice(index), each.target].join(" → ")}`)];
    });
  };
  return product.flatMap((file) => visit(file, []));
}

function matches(target: string, prefix: string): boolean {
  const isPrefix = prefix.endsWith("/") || prefix.endsWith(":");
  return isPrefix ? target.startsWith(prefix) : target === prefix;
}

function ownFolder(path: string, row: Row): (Row & { readonly folder: string }) | null {
  const match = new RegExp(`^${row.files.replace("*", "[^/]+")}`).exec(path);
  return match === null ? null : { ...row, folder: match[0] };
}

function report(file: SourceFile, { offset }: Import, message: string): Finding {
  return findingAt(file, offset, { rule: "imports", message });
}

/** Imports of a private file from outside of its module, and core modules not agreed on. */
export function checkModulesAreClosed(files: readonly SourceFile[]): readonly Finding[] {
  return files.flatMap((file) => [
    ...importsOf(file)
      .filter(({ target }) => isPrivateOf(target, file.path))
      .map((each) => report(file, each, `${each.target} is private: import its index.ts`)),
    ...importsOf(file)
      .filter(({ specifier }) => specifier.startsWith(".") && !/\.(ts|json)$/.test(specifier))
      .map((each) => report(file, each, `"${each.specifier}" lacks the extension .ts`)),
    ...unknownCoreModule(file),
  ]);
}

function isPrivateOf(target: string, importer: string): boolean {
  // A port that is one file needs no folder and no index.
  if (/^agent\/shell\/[^/]+$/.test(target)) return false;
  const module = MODULES.exec(target)?.[0];
  return module !== undefined && !importer.startsWith(module) && !target.endsWith("/index.ts");
}

function unknownCoreModule(file: SourceFile): readonly Finding[] {
  const name = /^agent\/core\/([^/]+)\//.exec(file.path)?.[1];
  if (name === undefined || CORE_MODULES.includes(name)) return [];
  return [findingAt(file, 0, { rule: "imports", message: `core has no module "${name}"` })];
}
