/**
 * Plays a seeded sequence of edits and commands on a pair, and judges each command by the files.
 * The model knows one thing: the last state of each path that both hosts had at a command.
 */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { Dice } from "../../sim/dice.ts";
import { type Command, DeployingPair, type Ending, otherOf } from "./deploying-pair.ts";
import type { Host } from "./site-pair.ts";

const HOSTS = ["ip1", "ip2"] as const;
const CONFIGS = ["conf/a", "conf/d/b"] as const;
/** `lone` is a root with one file. */
const PAGES = ["www/x", "www/d/y", "lone/z"] as const;
const PATHS = [...CONFIGS, ...PAGES] as const;
const STEPS = 12;
const RULE = "  deny all;";

/** The text of each path; null: it is absent. */
type Tree = Record<string, string | null>;
type Trees = Record<Host, Tree>;

/** Throws with the seed and the steps so far, if a rule is broken. */
export async function playSequence(seed: number): Promise<void> {
  const model = new Model(seed);
  try {
    await model.play();
  } catch (cause) {
    throw new Error(`seed ${seed}: ${Object(cause).message}\n  ${model.steps.join("\n  ")}`, {
      cause,
    });
  } finally {
    model.pair.remove();
  }
}

class Model {
  readonly pair = new DeployingPair();
  readonly steps: string[] = [];
  readonly #dice: Dice;
  readonly #paths: readonly [string, ...string[]];
  readonly #agreed: Tree = {};
  /** The earlier states of each path, to which an edit may go back. */
  readonly #former = new Map<string, (string | null)[]>();
  /** The changes of the last revision on the host that got them, unless it was a rollback. */
  #published: { readonly before: Tree; readonly after: Tree } | null = null;
  /** The hosts that have emptied the root `lone` since the last revision. */
  readonly #emptied = new Set<Host>();

  constructor(seed: number) {
    this.#dice = new Dice(seed, "deployments");
    // With few paths, edits meet.
    const main = this.#dice.pick([...CONFIGS, ...PATHS]);
    this.#paths = [main, main, main, main, this.#dice.pick(PATHS)];
  }

  async play(): Promise<void> {
    const { pair } = this;
    [pair.roots, pair.included] = [
      ["www", "lone"],
      ["www", "lone"],
    ];
    const first = Object.fromEntries(PATHS.map((path) => [path, renderText([false, false], 0)]));
    pair.put("both", { ...first, "www/index": "start" });
    Object.assign(this.#agreed, first);
    assert.equal((await pair.deploy("ip1")).status, 0);
    await this.#compare();
    for (let step = 0; step < STEPS; step++) {
      const [host, throwOf] = [this.#dice.pick(HOSTS), this.#dice.below(100)];
      if (throwOf < 55) this.#edit([host]);
      else if (throwOf < 68) this.#edit(HOSTS);
      else if (throwOf < 94) await this.#deploy(host);
      else await this.#rollBack(host);
      if (this.#dice.happens(throwOf >= 55 && throwOf < 68 ? 700 : 60)) await this.#compare();
    }
    await this.#compare();
  }

  /** Changes a line, removes the file, or brings an earlier state back. Returns the path. */
  #edit(hosts: readonly [Host, ...Host[]]): string {
    const path = this.#dice.pick(this.#paths);
    const now = this.#read()[hosts[0]][path] ?? null;
    const former = [...(this.#former.get(path) ?? []), now];
    this.#former.set(path, former);
    const { rules, version } = parseText(now);
    const at = this.#dice.below(2);
    const text = this.#dice.pick([
      renderText(rules.with(at, !rules[at]), version),
      renderText(rules.with(at, !rules[at]), version),
      renderText(rules, this.steps.length),
      null,
      former.at(-2) ?? null,
      former[0] ?? null,
    ]);
    for (const host of hosts) this.pair.put(host, { [path]: text });
    if (path === "lone/z" && now !== null && text === null) this.#emptied.add(hosts[0]);
    this.steps.push(`${hosts.join(" and ")}: ${path} = ${JSON.stringify(text && parseText(text))}`);
    return path;
  }

  async #deploy(source: Host): Promise<void> {
    const target = otherOf(source);
    const options = this.#dice.pick<Command>([
      ...([{}, {}, {}, {}, {}] as const),
      ...[{ isForced: true }, { overwrites: true }, { overwritesContent: true }],
    ]);
    const isLate = this.#dice.happens(400);
    const ending = await this.#deployOnce(source, options, isLate ? target : null);
    if (ending.status !== 0 && this.#dice.happens(600)) await this.#deployOnce(source, {}, null);
  }

  async #deployOnce(source: Host, options: Command, lateOn: Host | null): Promise<Ending> {
    const [target, agreed, start] = [otherOf(source), { ...this.#agreed }, this.#read()];
    this.steps.push(`${source}: deploy ${JSON.stringify(options)}`);
    let before = start;
    const meanwhile = (): void => {
      if (lateOn !== null) this.#edit([lateOn]);
      before = this.#read();
    };
    const ending = await this.pair.deploy(source, { ...options, meanwhile });
    this.steps.push(`  exit ${ending.status} ${ending.stop?.code ?? ""} ${ending.unmet}`);
    const after = this.#read();
    assert.deepEqual(after[source], start[source], "the source host keeps its files");
    if (ending.stop !== null) assert.deepEqual(after, before, "a stop changes nothing");
    for (const path of PATHS) {
      const [base, ours, theirs] = [agreed[path], start[source][path], before[target][path]];
      const isLate = theirs !== start[target][path];
      const isAsked = isConfig(path) ? options.overwrites : options.overwritesContent;
      const isRefilled = path === "lone/z" && theirs === null;
      const isKept = after[target][path] === theirs || isContained(path, base, theirs, ours);
      if (isLate || (theirs !== base && !isAsked && !isRefilled))
        assert.ok(isKept, `the edit of ${path} on ${target} is not undone`);
      // An emptied root is only reported, unless it is new and all that the command is about.
      const isReported =
        path === "lone/z" &&
        ours === null &&
        (ending.isRevision || !this.#emptied.has(source)) &&
        ending.left?.kept.some(({ why }) => why === "emptied") === true;
      if (
        ending.status === 0 &&
        !isReported &&
        ours !== base &&
        (!isLate || ours !== start[target][path])
      )
        assert.equal(after[target][path], ours, `the change of ${path} has arrived`);
    }
    const isClear = (path: string): boolean =>
      before[target][path] === start[target][path] &&
      [agreed[path], start[source][path]].includes(start[target][path]) &&
      (path !== "lone/z" || start[source][path] !== null || start[target][path] === null);
    if (PATHS.every(isClear)) assert.equal(ending.status, 0, "nothing stands in its way");
    if (ending.stop !== null) return ending;
    for (const path of PATHS) {
      const ours = start[source][path] ?? null;
      if (ours === start[target][path] || after[target][path] !== before[target][path])
        this.#agreed[path] = ours;
    }
    if (ending.isRevision) this.#emptied.clear();
    if (ending.isRevision) this.#published = { before: before[target], after: after[target] };
    // A late edit may be the very change that was to be deployed.
    if (before !== start && PATHS.some((path) => this.#isUnseen(path, after)))
      await this.#compare();
    return ending;
  }

  async #rollBack(host: Host): Promise<void> {
    const [before, published] = [this.#read(), this.#published];
    this.steps.push(`${host}: rollback`);
    const ending = await this.pair.deploy(host, { revision: 0, withContent: true });
    this.steps.push(`  exit ${ending.status} ${ending.stop?.code ?? ""} ${ending.unmet}`);
    const after = this.#read();
    if (ending.stop !== null) return assert.deepEqual(after, before, "a stop changes nothing");
    for (const path of PATHS) {
      const isEdited = (one: Host): boolean => before[one][path] !== this.#agreed[path];
      for (const one of HOSTS.filter((each) => isEdited(each) && !isEdited(otherOf(each)))) {
        const [edit, now] = [before[one][path], after[one][path]];
        // A page that is again as a deployment wrote it is taken back with that deployment.
        const isPublished =
          !isConfig(path) && (published === null || edit === published.after[path]);
        const isKept = now === edit || isContained(path, this.#agreed[path], edit, now);
        assert.ok(isKept || isPublished, `the edit of ${path} on ${one} is not undone`);
      }
      const [from, to] = [published?.before[path], published?.after[path]];
      const isDue = from !== to && HOSTS.every((one) => before[one][path] === to);
      if (ending.status === 0 && isDue && !isConfig(path))
        assert.deepEqual([after.ip1[path], after.ip2[path]], [from, from], `${path} is back`);
      if (isConfig(path)) assert.equal(after.ip1[path], after.ip2[path], `${path} is the same`);
      if (after.ip1[path] === after.ip2[path]) this.#agreed[path] = after.ip1[path] ?? null;
    }
    if (ending.isRevision) this.#emptied.clear();
    if (ending.isRevision) this.#published = null;
  }

  /** Both hosts report the paths that differ, and who has changed each. */
  async #compare(): Promise<void> {
    this.steps.push("drift");
    const { report, peerReport } = await this.pair.compare();
    const trees = this.#read();
    for (const [here, { differences, listed }] of [
      ["ip1", report],
      ["ip2", peerReport],
    ] as const) {
      for (const path of PATHS) {
        const [base, ours, theirs] = [
          this.#agreed[path],
          trees[here][path],
          trees[otherOf(here)][path],
        ];
        const found = differences.find((one) => one.path === this.pair.site.at(path));
        const isListed = listed.some(({ name }) => name === this.pair.site.at(path));
        const changedOn = theirs === base ? "here" : ours === base ? "there" : "both";
        const survivor =
          path !== "lone/z" ? null : ours === null ? "there" : theirs === null ? "here" : null;
        // No directive names a new file in the server's folder, so it is only listed.
        const expected =
          ours === theirs
            ? "same"
            : isConfig(path) && base === null
              ? "listed"
              : (survivor ?? changedOn);
        const said = found?.changedOn ?? (isListed ? "listed" : "same");
        assert.equal(said, expected, `${here} says of ${path}: ${said}, expected ${expected}`);
      }
    }
    for (const path of PATHS)
      if (this.#isUnseen(path, trees)) this.#agreed[path] = trees.ip1[path] ?? null;
  }

  #isUnseen(path: string, { ip1, ip2 }: Trees): boolean {
    return ip1[path] === ip2[path] && ip1[path] !== this.#agreed[path];
  }

  #read(): Trees {
    const { pair } = this;
    const read = (path: string) => (existsSync(path) ? readFileSync(path, "utf8") : null);
    const readTree = (host: Host): Tree =>
      pair.on(host, () => Object.fromEntries(PATHS.map((one) => [one, read(pair.site.at(one))])));
    return { ip1: readTree("ip1"), ip2: readTree("ip2") };
  }
}

function isConfig(path: string): boolean {
  return path.startsWith("conf/");
}

/** Two blocks, each of which may have the same line. */
function renderText(rules: readonly boolean[], version: number): string {
  const blocks = rules.flatMap((has, at) => [`location /${at} {`, ...(has ? [RULE] : []), "}"]);
  return [`version ${version};`, ...blocks, ""].join("\n");
}

function parseText(text: string | null) {
  return {
    rules: [0, 1].map((at) => text?.includes(`/${at} {\n${RULE}`) === true),
    version: Number(/\d+/.exec(text ?? "0")),
  };
}

/** True if a file of the configuration has all that an edit has changed. */
function isContained(path: string, ...texts: readonly (string | null | undefined)[]): boolean {
  if (!isConfig(path) || !texts[1] || !texts[2]) return false;
  const [from, to = [], own = []] = texts.map((text) => {
    const { rules, version } = parseText(text ?? null);
    return text ? [version, ...rules] : [];
  });
  return to.every((value, at) => value === from?.[at] || value === own[at]);
}
