/** Plays the steps of a history on a pair, as an operator would, and has each command judged. */
import { CHECKOUT, editRules, SHARED, type Snapshot, type Written } from "./host-disk.ts";
import type { HostPair } from "./host-pair.ts";
import { EditJudge } from "./judge-edits.ts";
import {
  type Change,
  type Effect,
  FileJudge,
  renderChange,
  renderEntry,
  type Violation,
} from "./judge-files.ts";
import { StrangerJudge } from "./judge-strangers.ts";
import type { Printed } from "./product-adapter.ts";
import { RULES_FILE, type Site } from "./random-site.ts";
import {
  type Circumstances,
  type Commit,
  type Deploy,
  HOSTS,
  type Host,
  otherOf,
  type Rollback,
  renderWrite,
  type Step,
  type Write,
} from "./random-steps.ts";

const BACKUP = `${SHARED}/backup`;
const WOULD_OPEN = /This would make \d+ files? public/;
const WAY_BACK = /^To undo this rollback: lbctl (.*)$/m;

export interface Played {
  /** Those of the first command that has any. The history ends there. */
  readonly violations: readonly Violation[];
  readonly trace: readonly { readonly line: string; readonly output?: string }[];
  /** What was really tried, so that a test can see that no property holds for lack of cases. */
  readonly checked: readonly string[];
}

/** A command that has ended. `isDisturbed`: its fault has struck. */
type Outcome = Effect & Printed & { readonly isDisturbed: boolean };

/** The configuration and the release link of a host. */
type Setup = Snapshot;

export async function playHistory(pair: HostPair, site: Site, steps: readonly Step[]) {
  const player = new Player(pair, site);
  const { violations, trace, checked } = player;
  try {
    await pair.callBoth("reinstall", site);
    await pair.call("ip1", "init");
    for (const step of steps) if (violations.length === 0) await player.take(step);
  } catch (error) {
    violations.push({ property: "ends", text: `${player.lastCommand}: ${error}` });
    await pair.restart();
  }
  return { violations, trace, checked } satisfies Played;
}

class Player {
  readonly violations: Violation[] = [];
  readonly trace: Played["trace"][number][] = [];
  readonly checked: string[] = [];
  lastCommand = "";
  readonly #pair: HostPair;
  readonly #site: Site;
  readonly #judge: FileJudge;
  readonly #strangers: StrangerJudge;
  readonly #edits = new EditJudge();
  /** The texts in the checkout, by their paths on a host. */
  readonly #checkout = new Map<string, string>();
  /** True if a file of the checkout was edited on a host, and may stand in a command's way. */
  #hasEdits = false;
  /** The hosts that are in the cluster and have got the site. */
  readonly #members = new Set<Host>(["ip1"]);
  /** The setup of each revision whose number was printed. */
  readonly #revisions = new Map<number, Setup>();
  /** What a plain rollback has to bring back; null: not known. */
  #former: Setup | null = null;
  /** The hosts on which a deployment has changed nothing, since the last revision. */
  readonly #attempted = new Set<Host>();
  #backup: Setup | null = null;
  /** False after a restore, until a deployment succeeds: the product may then refuse one. */
  #isInStep = true;
  /** The versions that were written since the last deployment. */
  #recent: Written[] = [];

  constructor(pair: HostPair, site: Site) {
    this.#pair = pair;
    this.#site = site;
    this.#judge = new FileJudge(site);
    this.#strangers = new StrangerJudge(site);
  }

  /** A step that makes no sense after the earlier ones is left out. */
  async take(step: Step): Promise<void> {
    const { host } = step;
    const isWhole = this.#members.size === 2;
    if (step.kind === "write") {
      await this.#write(step);
      this.#hasEdits ||= this.#site.tracked.includes(step.path);
    } else if (step.kind === "commit" && isWhole) await this.#commit(step);
    else if (step.kind === "from" && isWhole) await this.#deployFolder(step);
    else if (step.kind === "deploy" && isWhole) await this.#deploy(step);
    else if (step.kind === "rollback" && isWhole) await this.#rollback(step);
    else if (step.kind === "join" && !isWhole && this.#members.has(host)) await this.#join(step);
    else if (step.kind === "backup" && isWhole) await this.#makeBackup(host);
    else if (step.kind === "restore" && this.#backup !== null) await this.#restore(host);
    else if (step.kind === "destroy" && this.#members.delete(host)) {
      const outcome = await this.#lbctl(calmly(host), "cluster destroy --yes");
      this.#judgeVersions(outcome);
      this.#expectSuccess(outcome);
      if (outcome.status !== 0) this.#members.add(host);
    } else if (step.kind === "reinstall") {
      this.trace.push({ line: `${host} is lost, and installed again` });
      this.#members.delete(host);
      this.#attempted.delete(host);
      await this.#pair.call(host, "reinstall", this.#site);
    }
  }

  async #write(write: Write): Promise<Written | null> {
    const written = await this.#pair.call(write.host, "write", write);
    if (written === null) return null;
    this.trace.push({ line: renderWrite(write) });
    this.#note(written);
    if (write.path === RULES_FILE)
      this.#strangers.noteEdit(written.before ?? "", written.after ?? "");
    await this.#look();
    return written;
  }

  #note(written: Written): void {
    this.#judge.note(written);
    this.#edits.note(written);
    this.#recent.push(written);
  }

  async #look(): Promise<void> {
    if (this.#site.hasRules) this.#strangers.look(await this.#pair.callBoth("snapshot"));
  }

  async #commit({ host, path, how, version }: Commit): Promise<void> {
    const former = this.#checkout.get(path);
    const live = (await this.#pair.call(host, "snapshot"))[path]?.text;
    const start = how === "copies" ? live : (former ?? live);
    if (start === undefined) return;
    if (start === live) this.#edits.noteCommitted(path, live);
    const edited = `${editRules(start, {})}keepalive_requests ${version};\n`;
    const text = { copies: start, edits: edited, removes: null }[how];
    const what = how === "copies" ? `copies from ${host}` : how;
    this.trace.push({
      line: `the checkout ${what} ${path}${how === "edits" ? ` (v${version})` : ""}`,
    });
    if (text === null) this.#checkout.delete(path);
    else this.#checkout.set(path, text);
    await this.#pair.call(host, "put", CHECKOUT + path, text);
  }

  async #deployFolder(step: Circumstances & { readonly prunes: boolean }): Promise<void> {
    const options = `--from ${CHECKOUT} --yes${step.prunes ? " --prune" : ""}`;
    const outcome = await this.#lbctl(step, `resource deploy web ${options}`);
    this.#judgeVersions(outcome);
    this.#judgeEdits(outcome, false);
    const isDone = this.#noteRevision(outcome, this.#setupOf(outcome.after[step.host]));
    if (isDone) this.checked.push("a folder is deployed");
    if (/would undo an edit/.test(outcome.output)) this.checked.push("a folder meets an edit");
    if (outcome.isDisturbed) this.#attempted.clear();
    else if (!isDone) this.#attempted.add(step.host);
    if (isDone || outcome.isDisturbed) [this.#former, this.#recent] = [null, []];
  }

  /** A deployment that fails takes the edit back that it was to load, and keeps it as a draft. */
  #judgeEdits(outcome: Outcome, isRollback: boolean): void {
    if (outcome.isDisturbed || /was taken back/.test(outcome.output)) return;
    this.violations.push(...this.#edits.judge(outcome, isRollback));
  }

  async #join(step: Circumstances): Promise<void> {
    const joiner = otherOf(step.host);
    const outcome = await this.#run(step, `${joiner}: lbctl join`, async () => {
      await this.#pair.call(joiner, "beginJoin");
      return this.#pair.call(step.host, "serveJoin");
    });
    await this.#pair.call(joiner, "endJoin");
    const kept = await this.#pair.call(joiner, "listKept");
    this.#judgeVersions(outcome, ({ from }) => kept.includes(from?.text ?? ""));
    if (outcome.written.length === 0) this.#expectSuccess(outcome);
    if (outcome.status === 0) this.#members.add(joiner);
    this.#attempted.clear();
    this.#strangers.forgetSettled();
    this.#former = null;
  }

  async #deploy(step: Deploy): Promise<void> {
    const { host, release, config } = step;
    const other = otherOf(host);
    const start = await this.#pair.callBoth("snapshot");
    const former = this.#setupOf(start[host]);
    const isCalm = this.#isCalm(start);
    if (release !== 0) {
      this.trace.push({ line: `${host}: ${this.#site.root} is switched to releases/${release}` });
      await this.#pair.call(host, "switchRelease", release);
    }
    if (config !== null) await this.#write(config);
    const pages: Written[] = [];
    for (const page of step.pages)
      pages.push(...[await this.#write(page)].flatMap((one) => one ?? []));
    for (const secret of step.secrets ?? []) await this.#write(secret);
    const outcome = await this.#lbctl(step, "resource deploy web --yes");
    this.#judgeVersions(outcome);
    this.#judgeEdits(outcome, false);
    const { before, after, written, isDisturbed } = outcome;
    const setup = this.#setupOf(before[host]);
    if (isCalm && !isDisturbed && written.length === 0) {
      const isDue = ({ path, before: text }: Written): boolean =>
        this.#isPublished() && (release !== 0 || text === (start[other][path]?.text ?? null));
      const due = pages.filter(isDue).map(({ path }) => path);
      if (due.length > 0) this.checked.push("a page arrives");
      const missed = due.filter((path) => after[other][path]?.text !== before[host][path]?.text);
      const wanted = before[host];
      this.#expect("arrives", other, [...this.#differ(setup, after[other]), ...missed], {
        wanted,
        after,
      });
    }
    const isDone = this.#noteRevision(outcome, setup);
    if (isDisturbed) this.#attempted.clear();
    else if (!isDone) this.#attempted.add(host);
    // A deployment whose command was interrupted may have been completed all the same.
    if (isDone || isDisturbed)
      [this.#former, this.#recent] = [isDone && isCalm ? former : null, []];
    await this.#dropEdit(host, start[host]);
  }

  /** The operator takes an edit of the configuration back if it was not deployed. */
  async #dropEdit(host: Host, start: Snapshot): Promise<void> {
    const now = await this.#pair.callBoth("snapshot");
    for (const path of this.#site.configs) {
      const [text, own] = [start[path]?.text, now[host][path]?.text];
      if (text === undefined || own === text || own === now[otherOf(host)][path]?.text) continue;
      this.trace.push({ line: `${host}: root takes the edit of ${path} back` });
      await this.#pair.call(host, "put", path, text);
      if (path === RULES_FILE) this.#strangers.noteEdit(own ?? "", text);
      await this.#look();
    }
  }

  async #rollback(step: Rollback): Promise<void> {
    // The first two are the files that the join has found, and those that it has brought.
    const numbers = [1, 2, ...this.#revisions.keys(), ...this.#revisions.keys()];
    const number = step.form === "number" ? (numbers[step.choice % numbers.length] ?? 1) : null;
    const isUnasked = number === null && this.#attempted.has(step.host);
    const former = isUnasked ? null : this.#former;
    const wanted = number === null ? former : (this.#revisions.get(number) ?? null);
    const more = { plain: "", number: ` ${number}`, "with-content": " --with-content" }[step.form];
    const outcome = await this.#lbctl(step, `resource rollback web --yes${more}`);
    const { before, after, isDisturbed, written } = outcome;
    const changes = this.#judge.listChanges(outcome).filter((one) => !this.#isSwitch(one));
    const replaced = changes.filter(({ from }) => from !== undefined && from.kind !== "folder");
    if (step.form === "with-content") {
      const isRecent = ({ path, from, to }: Change): boolean =>
        from?.text !== to?.text &&
        this.#recent.some((one) => one.path === path && one.after === from?.text);
      this.#refuse(
        "with-content",
        changes.filter((one) => one.to === undefined || isRecent(one)),
      );
      this.#judge.setTakenBack(replaced, true);
    } else this.#refuse("rollback", changes);
    this.#judgeVersions(outcome);
    if (step.form === "plain") this.#judgeEdits(outcome, true);
    const isHindered = isDisturbed || written.length > 0 || WOULD_OPEN.test(outcome.output);
    if (wanted !== null && this.#isCalm(before) && !isHindered) {
      if (this.#differ(wanted, before.ip1).length > 0) this.checked.push("a rollback goes back");
      for (const host of HOSTS)
        this.#expect("goes-back", host, this.#differ(wanted, after[host]), { wanted, after });
    }
    if (isUnasked) this.checked.push("a rollback follows a deployment that changed nothing");
    for (const host of HOSTS.filter((one) => this.#hasSite(before[one]))) {
      const undone = isUnasked ? this.#differ(this.#setupOf(before[host]), after[host]) : [];
      const lost = this.#hasSite(after[host]) ? [] : [this.#site.configs[0]];
      this.#expect("unasked", host, undone, { wanted: before[host], after });
      this.#expect("pairing", host, lost, { wanted: before[host], after });
    }
    if (isDisturbed) this.#attempted.clear();
    this.#noteRevision(outcome, this.#setupOf(after[step.host]));
    this.#former = null;
    if (step.takesWayBack && !isDisturbed && replaced.length > 0 && this.violations.length === 0)
      await this.#takeWayBack(step.host, outcome, replaced);
  }

  async #takeWayBack(host: Host, { output }: Outcome, replaced: readonly Change[]) {
    const [, line] = WAY_BACK.exec(output) ?? [];
    if (line === undefined) {
      this.violations.push({ property: "way-back", text: "the output has no such command" });
      return;
    }
    const outcome = await this.#lbctl(calmly(host), `${line} --yes`);
    const { after } = outcome;
    if (WOULD_OPEN.test(outcome.output)) return;
    this.checked.push("a way back is taken");
    this.#judge.setTakenBack(replaced, false);
    this.#judgeVersions(outcome);
    this.#noteRevision(outcome, this.#setupOf(after[host]));
    const missed = replaced
      .map((one) => ({ ...one, to: after[one.host][one.path] }))
      .filter(
        ({ from, to }) => from?.text !== to?.text || ![to?.access, ""].includes(from?.access),
      );
    this.#refuse("way-back", missed);
  }

  async #makeBackup(host: Host): Promise<void> {
    const outcome = await this.#lbctl(calmly(host), `config backup --force ${BACKUP}`);
    this.#judgeVersions(outcome);
    this.#expectSuccess(outcome);
    const setup = this.#setupOf(outcome.before[host]);
    const isLoaded = this.#differ(setup, outcome.before[otherOf(host)]).length === 0;
    const { [this.#site.root]: _link, ...configs } = setup;
    // Nothing compares these hosts in the background, so they may not know of a shared edit.
    const isLeftOut = this.#hasEdits && outcome.output.includes("its last change is not deployed");
    this.#backup = isLoaded && !isLeftOut ? configs : {};
  }

  async #restore(host: Host): Promise<void> {
    const outcome = await this.#lbctl(calmly(host), `config restore ${BACKUP}`);
    const changes = this.#judge.listChanges(outcome);
    this.#refuse(
      "restore",
      changes.filter(({ from }) => from !== undefined),
    );
    this.#judgeVersions(outcome);
    const [wanted, { after }] = [this.#backup ?? {}, outcome];
    if (WOULD_OPEN.test(outcome.output)) return;
    this.#strangers.forgetSettled();
    this.checked.push("a backup is restored");
    this.#expect("goes-back", host, this.#differ(wanted, after[host]), { wanted, after });
    await this.#pair.call(host, "restartServer");
    this.#members.add(host);
    this.#revisions.clear();
    [this.#former, this.#isInStep] = [null, false];
  }

  #lbctl(around: Circumstances, line: string): Promise<Outcome> {
    const { host } = around;
    const type = () => this.#pair.call(host, "lbctl", line.split(" "));
    return this.#run(around, `${host}: lbctl ${line}`, type);
  }

  /** Runs a command, and waits until both hosts have finished or undone its work. */
  async #run(around: Circumstances, title: string, type: () => Promise<Printed>): Promise<Outcome> {
    const pair = this.#pair;
    this.lastCommand = around.fault === null ? title : `${title} (${renderFault(around.fault)})`;
    const before = await pair.callBoth("snapshot");
    await pair.callBoth("begin", around);
    const printed = await pair.untilDone(type());
    const ends = Object.values(await pair.callBoth("end"));
    const written = ends.flatMap((one) => one.written);
    const { fault, active } = around;
    const isDisturbed = ends.some(({ hasStruck }) => hasStruck);
    const how = fault !== null && isDisturbed ? `, ${renderFault(fault)}` : "";
    const line = `${title} (${active} is active${how}): exit ${printed.status}`;
    this.trace.push({ line, output: printed.output });
    for (const one of written) {
      this.trace.push({ line: `  meanwhile ${renderWrite(one.write)}` });
      this.#note(one);
      this.#strangers.noteMeanwhile(one);
    }
    if (isDisturbed) this.checked.push(`a fault strikes: ${fault?.kind}`);
    const after = await pair.callBoth("snapshot");
    if (WOULD_OPEN.test(printed.output)) this.checked.push("a command would open a file");
    const editor = title.includes("resource deploy") ? around.host : null;
    if (editor !== null && isDisturbed) this.#edits.noteInterrupted(after);
    this.violations.push(...this.#strangers.judge(after, printed.output, editor));
    return { ...printed, before, after, written, isDisturbed };
  }

  /** True if the command has made a revision. */
  #noteRevision({ output }: Outcome, setup: Setup): boolean {
    const [, number] = /^Revision (\d+) of web is (?:in force )?on both hosts/m.exec(output) ?? [];
    if (number === undefined) return false;
    this.#revisions.set(Number(number), setup);
    this.#isInStep = true;
    this.#attempted.clear();
    this.#edits.noteRevision();
    return true;
  }

  /** True if both hosts run the site with the same setup, so that nothing excuses a refusal. */
  #isCalm({ ip1, ip2 }: Effect["before"]): boolean {
    const isSame = this.#differ(this.#setupOf(ip1), ip2).length === 0;
    return this.#isInStep && !this.#hasEdits && this.#hasSite(ip1) && isSame;
  }

  #hasSite(snapshot: Snapshot): boolean {
    const { configs, root } = this.#site;
    return snapshot[configs[0]]?.text.includes(root) === true;
  }

  /** Pages are files in a root that only root or the one who deploys can write to. */
  #isPublished(): boolean {
    const { owner, mode } = this.#site.pages;
    return ["root", "deploy"].includes(owner) && mode === 0o755;
  }

  #isSwitch({ path, from, to }: Change): boolean {
    return path === this.#site.root && from?.kind === "link" && to?.kind === "link";
  }

  #setupOf(snapshot: Snapshot): Setup {
    const { configs, root, hasReleases } = this.#site;
    const paths = [...configs, ...(hasReleases && this.#isPublished() ? [root] : [])];
    return Object.fromEntries(Object.entries(snapshot).filter(([path]) => paths.includes(path)));
  }

  /** The paths of a setup at which a host has something else. */
  #differ(wanted: Setup, found: Snapshot): readonly string[] {
    return Object.keys(wanted).filter((path) => wanted[path]?.text !== found[path]?.text);
  }

  #expect(
    property: Violation["property"],
    host: Host,
    paths: readonly string[],
    { wanted, after }: { readonly wanted: Snapshot; readonly after: Effect["after"] },
  ): void {
    for (const path of paths) {
      const [found, expected] = [after[host][path], wanted[path]].map(renderEntry);
      this.violations.push({
        property,
        text: `${host}: ${path} is ${found}, expected ${expected}`,
      });
    }
  }

  #expectSuccess({ status, isDisturbed, output }: Outcome): void {
    if (status === 0 || isDisturbed || WOULD_OPEN.test(output)) return;
    this.violations.push({ property: "ends", text: `exit status ${status}, expected 0` });
  }

  #refuse(property: Violation["property"], changes: readonly Change[]): void {
    this.violations.push(...changes.map((one) => ({ property, text: renderChange(one) })));
  }

  #judgeVersions(effect: Effect, isKept: (change: Change) => boolean = () => false): void {
    this.violations.push(...this.#judge.judgeVersions(effect, isKept));
  }
}

function calmly(host: Host): Circumstances {
  return { host, active: host, fault: null, during: [] };
}

function renderFault({ kind, host, at }: NonNullable<Circumstances["fault"]>): string {
  if (kind === "fails") return `the server of ${host} refuses the files`;
  const what = { cancelled: "cancelled", crashes: "crash", cut: "contact lost" }[kind];
  return `${what} at message ${at} of ${host}`;
}
