/** `ccs`: writes the cluster.conf of cman, from which the first start makes the cluster. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { XmlTree } from "../cib-xml/index.ts";
import { readTextFile, refusedIn } from "../commands/asking/read-text-file.ts";
import { failed } from "../ctl-error.ts";
import { hasCluster, parseConfigText, requireLocalNode } from "../host/cluster-texts.ts";
import type { Session } from "../session.ts";
import { badUsage, type Given, outputOf, type Tool } from "./tool.ts";

const CLUSTER_CONF = "/etc/cluster/cluster.conf";
const CMAN_SETTINGS = "/etc/sysconfig/cman";
const FOR_PACEMAKER = "accepted: fencing needs no redirection";

export const CCS: Tool = {
  name: "ccs",
  summary: "writes cman's cluster.conf",
  helpFlags: "--help",
  options: [
    { flags: "-f, --file <file>", means: `the file; by default ${CLUSTER_CONF}` },
    { flags: "--createcluster <name>", means: "begin the file" },
    { flags: "-i, --ignore", means: "with --createcluster: replace the file" },
    { flags: "--addnode <node>", means: "add one of the two nodes" },
    { flags: "--setcman <options...>", means: "set NAME=VALUE, such as two_node=1" },
    { flags: "--addfencedev <words...>", means: `${FOR_PACEMAKER}; only with agent=fence_pcmk` },
    { flags: "--addmethod <words...>", means: FOR_PACEMAKER },
    { flags: "--addfenceinst <words...>", means: FOR_PACEMAKER },
    { flags: "--prepare", means: "make the cluster from the file, as 'service cman start' does" },
    { flags: "-h, --host <host>", instead: "run ccs on each host, with -f" },
  ],
  run: async (session, given) => {
    const file = given.text("file") ?? CLUSTER_CONF;
    if (given.has("prepare")) return prepare(session, file);
    if (["createcluster", "addnode", "setcman"].some((name) => given.has(name))) {
      return editFile(session, file, given);
    }
    if (given.has("addfencedev") && !given.args.includes("agent=fence_pcmk")) {
      throw badUsage("--addfencedev: create fence devices with 'pcs stonith create'");
    }
    if (["addfencedev", "addmethod", "addfenceinst"].some((name) => given.has(name))) return;
    throw badUsage("no command given; see ccs --help");
  },
};

async function editFile(session: Session, file: string, given: Given): Promise<undefined> {
  const { parseXml, renderXml, xml } = await import("../cib-xml/index.ts");
  if (hasCluster(session.paths.etc)) {
    throw failed(
      `this host is in a cluster, and ${file} is no longer read; see 'pcs cluster config'`,
    );
  }
  const name = given.text("createcluster");
  let root = xml("cluster", { name, config_version: 1 });
  if (name === undefined) {
    const parsed = parseXml(readTextFile(file));
    if (parsed.kind === "refused") throw refusedIn(file, parsed.problems);
    if (parsed.comments > 0) throw failed(`${file}: its comments would be lost; edit it by hand`);
    root = parsed.root;
  } else if (existsSync(file) && !given.has("ignore"))
    throw failed(`${file} exists; -i replaces it`);
  const childNamed = (child: string): XmlTree =>
    root.children.find((each) => each.name === child) ?? xml(child, {});
  const nodes = [...childNamed("clusternodes").children];
  const node = given.text("addnode");
  if (node !== undefined) {
    if (nodes.some(({ attributes }) => attributes["name"] === node)) {
      throw failed(`node ${node} is already in ${file}`);
    }
    if (nodes.length >= 2) throw failed(`node ${node}: a cluster has exactly two nodes`);
    nodes.push(xml("clusternode", { name: node, nodeid: nodes.length + 1 }));
  }
  const old = childNamed("cman");
  // The file is read only once, so it is too late to switch to unicast when multicast has failed.
  const settings = given.has("setcman") ? readPairs(given) : old.attributes;
  const cman = { ...old, attributes: { transport: "udpu", ...settings } };
  const others = root.children.filter((each) => !["clusternodes", "cman"].includes(each.name));
  const written = renderXml({
    ...root,
    children: [xml("clusternodes", {}, nodes), cman, ...others],
  });
  if (written.kind === "refused") throw refusedIn(file, written.problems);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, written.text);
  const [first, second] = nodes.map(({ attributes }) => String(attributes["name"]));
  if (node !== undefined && first !== undefined && second !== undefined) {
    session.terminal.out(renderKeyStep(first, second).join("\n"));
  }
}

function readPairs({ options }: Given): XmlTree["attributes"] {
  const words = options.flatMap(([name, value]) => (name === "setcman" ? [value] : []));
  return Object.fromEntries(
    words.map((word) => {
      const [, name, value] = /^([a-z_]+)=(.*)$/.exec(word) ?? [];
      if (name === undefined) throw badUsage(`--setcman ${word}: must be NAME=VALUE`);
      return [name, value];
    }),
  );
}

/** Only the first node makes a key: with one each, the hosts would be two clusters. */
async function prepare(session: Session, file: string): Promise<undefined> {
  if (hasCluster(session.paths.etc)) return;
  const hasSettings =
    existsSync(CMAN_SETTINGS) && /^\w+=/m.test(readFileSync(CMAN_SETTINGS, "utf8"));
  const words = ["cluster", "import", file, ...(hasSettings ? [CMAN_SETTINGS] : [])];
  const plan = await outputOf([...words, "--dry-run", "--output-format=json"], session);
  const config = await parseConfigText(JSON.parse(plan).clusterFile);
  const { name } = requireLocalNode(config);
  const [first = "", second = ""] = config.nodes.map((each) => each.name);
  if (name !== first) throw failed(...renderKeyStep(first, second));
  await outputOf(words, session);
  session.terminal.out(renderKeyStep(first, second).join("\n"));
}

function renderKeyStep(first: string, second: string): readonly string[] {
  return [
    `One step is new: ${second} needs the key that "service cman start" makes on ${first}.`,
    `Run this on ${second}, before "service cman start" there:`,
    `  ssh ${first} pcs cluster token | pcs cluster join -`,
  ];
}
