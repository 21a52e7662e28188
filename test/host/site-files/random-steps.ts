/** Composes what the operator and the application do. Any step can be left out of a history. */
import { dirname } from "node:path";
import type { Dice } from "../../sim/dice.ts";
import { CLOSED_FOLDERS, FILE_NAMES, RULES_FILE, type Site, type User } from "./random-site.ts";

export const HOSTS = ["ip1", "ip2"] as const;
export type Host = (typeof HOSTS)[number];

/** A change of one file. `version` is unique in a history, and grows with time. */
export interface Write {
  readonly host: Host;
  readonly how: "rewrites" | "replaces" | "appends" | "removes";
  readonly path: string;
  /** The owner of a new file. */
  readonly user: User;
  readonly version: number;
  /** For the file with the access rules: the new rule of a folder. Without lines, it is removed. */
  readonly rule?: { readonly folder: string; readonly lines: string };
}

/** A moment in a command: the number of messages that a host's `lb-deploy` has sent. */
export interface Moment {
  readonly host: Host;
  readonly at: number;
}

/** `fails`: the server refuses to load the files. `cut`: the hosts lose contact for a moment. */
export interface Fault extends Moment {
  readonly kind: "fails" | "cancelled" | "crashes" | "cut";
}

/** What happens around a command that is typed on `host`. */
export interface Circumstances {
  readonly host: Host;
  /** The host with the virtual IP. */
  readonly active: Host;
  readonly fault: Fault | null;
  readonly during: readonly (Write & Moment)[];
}

export interface Deploy extends Circumstances {
  readonly kind: "deploy";
  readonly config: Write | null;
  readonly pages: readonly Write[];
  /** The number of a new release, which gets the pages; 0: none. */
  readonly release: number;
  /** Files that are written after the configuration, into a folder that it may have closed. */
  readonly secrets?: readonly Write[];
}

/** A change of the checkout. `copies`: the operator takes the file from that host first. */
export interface Commit extends Pick<Write, "host" | "path" | "version"> {
  readonly kind: "commit";
  readonly how: "copies" | "edits" | "removes";
}

export interface Rollback extends Circumstances {
  readonly kind: "rollback";
  /** `choice` picks the number among those that were printed so far. */
  readonly form: "plain" | "number" | "with-content";
  readonly choice: number;
  readonly takesWayBack: boolean;
}

export type Step =
  | Deploy
  | Rollback
  | Commit
  | ({ readonly kind: "from"; readonly prunes: boolean } & Circumstances)
  | ({ readonly kind: "write" } & Write)
  /** `host` has the site, and the other one joins. */
  | ({ readonly kind: "join" } & Circumstances)
  | { readonly kind: "backup" | "restore" | "destroy" | "reinstall"; readonly host: Host };

/** About as many as a host sends in a deployment: the one that leads it, and the other one. */
const MESSAGES_MAX = { leader: 60, follower: 45 };
const FORMS = ["plain", "plain", "number", "with-content", "with-content"] as const;
const FAULTS = ["fails", "fails", "cancelled", "crashes", "crashes", "cut"] as const;
const RULES = ["auth_basic staff;", "allow 10.0.0.0/8; deny all;", "deny all;", ""] as const;
const PAGES = ["index.html", "about.html", "news.html"] as const;

const NO_EDITS = { config: null, pages: [], release: 0, fault: null } as const;

export function otherOf(host: Host): Host {
  return host === "ip1" ? "ip2" : "ip1";
}

export function drawSteps(dice: Dice, site: Site): readonly Step[] {
  return new History(dice, site).draw();
}

class History {
  readonly #dice: Dice;
  readonly #site: Site;
  /** The files that the application has written. It comes back to them. */
  readonly #written: [string, ...string[]];
  #version = 0;

  constructor(dice: Dice, site: Site) {
    this.#dice = dice;
    this.#site = site;
    this.#written = [...site.files];
  }

  draw(): readonly Step[] {
    const dice = this.#dice;
    const steps = [...this.#join("ip1")];
    for (let left = dice.between(2, this.#site.hasRules ? 3 : 4); left > 0; left--) {
      if (this.#site.hasRules)
        steps.push(...(dice.happens(600) ? this.#closing() : this.#pulling()));
      if (!this.#site.hasRules || dice.happens(400)) steps.push(...this.#episode());
    }
    if (dice.happens(300)) {
      const host = dice.pick(HOSTS);
      steps.push(...this.#writes(), { kind: "destroy", host });
      steps.push(...this.#writes(), { kind: "destroy", host: otherOf(host) });
    }
    return steps;
  }

  #episode(): readonly Step[] {
    const dice = this.#dice;
    const host = dice.pick(HOSTS);
    const writes = this.#writes();
    const chance = dice.below(100);
    if (chance < 30) return [...writes, this.#deploy()];
    if (chance < 70) return [...writes, this.#deploy(), ...this.#writes(), this.#rollback()];
    if (chance < 80) return [...writes, this.#rollback()];
    if (chance < 90) {
      const leaving: Step = { kind: dice.happens(800) ? "destroy" : "reinstall", host };
      return [...writes, leaving, ...this.#writes(), ...this.#join(otherOf(host))];
    }
    const between = [...this.#writes(), ...(dice.happens(600) ? [this.#deploy()] : [])];
    const restores = (dice.happens(500) ? HOSTS : [host]).flatMap((one): readonly Step[] => [
      ...(dice.happens(250) ? [{ kind: "reinstall", host: one } as const] : []),
      { kind: "restore", host: one },
    ]);
    const backup: Step = { kind: "backup", host: dice.pick(HOSTS) };
    return [...writes, backup, ...between, ...this.#writes(), ...restores];
  }

  /** A rule is added or removed, files come into its folder, and the configuration may go back. */
  #closing(): readonly Step[] {
    const dice = this.#dice;
    const rule = { folder: dice.pick(CLOSED_FOLDERS), lines: dice.pick(RULES) };
    const drawSecrets = (host: Host): readonly Write[] =>
      Array.from({ length: dice.between(0, 2) }, () => {
        const path = `${this.#site.root}/${rule.folder}/${dice.pick(["pay.html", "plan.pdf"])}`;
        const user = dice.pick([this.#site.pages.owner, this.#site.user]);
        return { host, how: "replaces", path, user, version: ++this.#version };
      });
    const backup: readonly Step[] = dice.happens(300) ? [{ kind: "backup", host: "ip1" }] : [];
    const deploy = this.#deploy();
    const config = { ...this.#edit(deploy.host, RULES_FILE), rule };
    const closing: Step = { ...deploy, config, secrets: drawSecrets(deploy.host) };
    const later = drawSecrets(dice.pick(HOSTS)).map((one): Step => ({ kind: "write", ...one }));
    const restores = HOSTS.map((host): Step => ({ kind: "restore", host }));
    const back = backup.length > 0 ? restores : dice.happens(700) ? [this.#rollback()] : [];
    return [...backup, closing, ...later, ...back];
  }

  /** The checkout is deployed twice. In between, it and the hosts are edited. */
  #pulling(): readonly Step[] {
    const dice = this.#dice;
    const { tracked } = this.#site;
    const pickPath = (): string => tracked[dice.below(tracked.length)] ?? RULES_FILE;
    const commit = (path: string, how: Commit["how"]): Step => {
      return { kind: "commit", host: dice.pick(HOSTS), path, how, version: ++this.#version };
    };
    const from = (): Step => {
      const around = this.#circumstances(dice.pick(HOSTS), 100);
      return { kind: "from", prunes: dice.happens(500), ...around };
    };
    const steps = [...tracked.filter(() => dice.happens(700)).map((one) => commit(one, "copies"))];
    steps.push(commit(pickPath(), "edits"), from());
    const edit = this.#edit(dice.pick(HOSTS), pickPath());
    const hosts = dice.pick<readonly Host[]>([[], [edit.host], [edit.host], HOSTS]);
    steps.push(...hosts.map((host): Step => ({ kind: "write", ...edit, host })));
    if (dice.happens(600)) steps.push({ ...this.#deploy(), host: edit.host, ...NO_EDITS });
    const path = pickPath();
    const how = dice.pick<Commit["how"]>(["edits", "edits", "copies", "removes"]);
    // The main file includes the rules, so they cannot go.
    return [...steps, commit(path, path === RULES_FILE ? "edits" : how), from()];
  }

  #edit(host: Host, path: string): Write {
    return { host, how: "rewrites", path, user: "root", version: ++this.#version };
  }

  /** A join that has failed is repeated. */
  #join(host: Host): readonly Step[] {
    const first: Step = { kind: "join", ...this.#circumstances(host, 150), active: host };
    if (first.fault === null) return [first];
    return [first, ...this.#writes(), { ...first, ...this.#circumstances(host, 0), active: host }];
  }

  #deploy(): Deploy {
    const [dice, site] = [this.#dice, this.#site];
    const host = this.#dice.pick(HOSTS);
    const edit = (path: string, how: Write["how"], user: User): Write => {
      return { host, how, path, user, version: ++this.#version };
    };
    const config = dice.happens(600) ? edit(dice.pick(site.configs), "rewrites", "root") : null;
    const release = site.hasReleases && dice.happens(600) ? ++this.#version + 1 : 0;
    const pages = PAGES.filter(() => dice.happens(400)).map((name) => {
      const how = name !== "index.html" && dice.happens(250) ? "removes" : "replaces";
      return edit(`${site.root}/${name}`, how, site.pages.owner);
    });
    return { kind: "deploy", ...this.#circumstances(host, 300), config, pages, release };
  }

  #rollback(): Rollback {
    const dice = this.#dice;
    const form = dice.pick(FORMS);
    const [choice, takesWayBack] = [dice.below(100), dice.happens(700)];
    const around = this.#circumstances(dice.pick(HOSTS), 150);
    return { kind: "rollback", form, choice, takesWayBack, ...around };
  }

  #circumstances(host: Host, faultPermille: number): Circumstances {
    const dice = this.#dice;
    // The first message is that of the start, which comes before the command.
    const at = (on: Host): number =>
      dice.between(2, MESSAGES_MAX[on === host ? "leader" : "follower"]);
    const kind = dice.pick(FAULTS);
    const count = dice.happens(400) ? dice.between(1, 4) : 0;
    const writes = Array.from({ length: count }, () => this.#write());
    // On each host the versions are written in their order.
    const moments = writes.map(() => at(host)).sort((a, b) => a - b);
    const struck = kind === "cancelled" ? host : dice.pick(HOSTS);
    return {
      host,
      active: dice.pick(HOSTS),
      fault: dice.happens(faultPermille) ? { kind, host: struck, at: at(struck) } : null,
      during: writes.map((one, index) => ({ ...one, at: moments[index] ?? 0 })),
    };
  }

  #writes(): readonly Step[] {
    const length = this.#dice.between(0, 4);
    return Array.from({ length }, () => ({ kind: "write", ...this.#write() }));
  }

  #write(): Write {
    const [dice, site] = [this.#dice, this.#site];
    const choices: readonly [string, ...string[]] = [
      dice.pick(this.#written),
      dice.pick(this.#written),
      ...this.#written.slice(-3),
      `${dirname(dice.pick(site.files))}/${dice.pick(FILE_NAMES)}`,
      `${dirname(dice.pick(site.files))}/${dice.pick(["", "sub/"])}file-${this.#version}.txt`,
      `${site.root}/${dice.pick([...PAGES, "uploads/photo.jpg"])}`,
    ];
    const path = dice.pick(choices);
    this.#written.push(path);
    const how = dice.pick<Write["how"]>(["rewrites", "replaces", "appends"]);
    const user = dice.happens(800) ? site.user : dice.pick<User>(["root", "www-data", "deploy"]);
    return { host: dice.pick(HOSTS), how, path, user, version: ++this.#version };
  }
}

export function renderWrite({ host, user, how, path, version, rule }: Write): string {
  const more = rule === undefined ? "" : `, /${rule.folder}/: ${rule.lines || "no rule"}`;
  return `${host}: ${user} ${how} ${path}${how === "removes" ? "" : ` (v${version}${more})`}`;
}
