import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  byPath,
  type FileEntry,
  findStepBack,
  listChanges,
  type Revision,
  sortEntries,
} from "../../agent/core/deployment/index.ts";
import { listParents } from "../../base/index.ts";
import { Dice } from "../../test/sim/dice.ts";
import { applyChanges, diffContent } from "./content-changes.ts";
import { type ContentScan, joinLayouts } from "./content-layout.ts";
import { type PairSurvey, planSite, type SiteRequest } from "./plan-site.ts";
import { withoutComments } from "./same-meaning.ts";
import { sumUpByFolder } from "./sum-up.ts";
import { isSameEntry } from "./three-way.ts";

const SEEDS = Number(process.env["LB_TREES"] ?? 200);

/** `etc/a=1` is a file, with `,` for a line break, and `www/a>b` a link. Folders are implied. */
function tree(text: string): readonly FileEntry[] {
  const plain = { content: "", mode: 0o755, owner: "root:root", label: "" };
  const entries = `etc/main=0 www/index=0 ${text}`
    .trim()
    .split(/ +/)
    .flatMap((word): FileEntry[] => {
      const [name = "", content = ""] = word.split(/[=>]/);
      return [
        ...listParents(`/${name}`).map((path) => ({ ...plain, path, kind: "folder" }) as const),
        { ...plain, path: `/${name}`, kind: word.includes(">") ? "link" : "file", content },
      ];
    });
  return sortEntries(byPath(entries).values());
}

const under = (top: string, files: readonly FileEntry[]) =>
  files.filter(({ path }) => path.startsWith(top));

/** `history`: the deployed states, oldest first. `common` is by default the last one. */
interface Situation extends Partial<SiteRequest> {
  readonly history: readonly string[];
  readonly here: string | readonly FileEntry[];
  readonly there: string | readonly FileEntry[];
  readonly common?: string;
  /** True: what cannot be copied was there at the last deployment already. */
  readonly isOld?: boolean;
  /** What a host could not list, by node. */
  readonly unread?: Record<string, Partial<ContentScan>>;
  /** A folder, and the nodes on which the server can write to it. */
  readonly writable?: readonly [path: string, ...nodes: string[]];
}

function plan(given: Situation) {
  const states = given.history.map(tree);
  const [here = [], there = []] = [given.here, given.there].map((one) =>
    typeof one === "string" ? tree(one) : one,
  );
  const revisions = states.map((files, at): Revision => {
    const changes = listChanges(states[at - 1] ?? files, files);
    return {
      ...{ number: at + 1, id: "", state: "deployed", files: "", node: "ip1", by: "", atWallMs: 0 },
      ...{ replaces: at, restores: 0, changes, changeCount: changes.length },
    };
  });
  const { revision = null } = given;
  const to = revision === null ? 0 : revision || states.length - 1;
  const facts = { isCurrent: true, isBroken: false, isRefused: false, isUnread: false };
  const [path = "/none", ...writers] = given.writable ?? [];
  const host = (node: string, files: readonly FileEntry[]) => ({
    ...{ ...facts, node, identity: [node], files: under("/etc", files) },
    ...{
      places: [{ path: "/www", real: "/www", links: [], folder: "/www", isContent: true }],
      roots: ["/www"],
      served: ["/www"],
      links: [],
      switches: [],
      left: writers.includes(node) ? [{ path, why: "writable" } as const] : [],
      existing: [],
    },
    scan: {
      files: under("/www", files).filter((one) => !one.path.startsWith(path)),
      data: under(path, files),
      unlisted: [],
      large: [],
      unsafe: [],
      ...given.unread?.[node],
    },
  });
  const scope = { trees: ["/etc"], shared: [], excluded: [], content: ["/www"] };
  const survey: PairSurvey = {
    ...{ here: host("ip1", here), there: host("ip2", there), revisions },
    ...{
      current: revisions.at(-1),
      restored: revisions[to - 1],
      deployed: under("/etc", states.at(-1) ?? []),
    },
    ...{
      wanted: under("/etc", states[to - 1] ?? here),
      renewed: new Set(),
      gone: [],
    },
    ...{ isDeployed: () => true, texts: new Set(["/etc/a", "/etc/b"]) },
    readText: ({ content }) => content.replaceAll(",", "\n"),
    content: {
      layout: joinLayouts(host("ip1", here), host("ip2", there)),
      ...{
        source: host("ip1", here),
        target: host("ip2", there),
        list: { inForce: 1, revisions, scope },
      },
      ...{ isUndeployed: false, writableRoots: [], moving: new Set() },
      isRecent: () => given.isOld !== true,
    },
    published: states.slice(to || states.length).map((next, at) => {
      const all = diffContent(byPath(states[to + at - 1] ?? []), byPath(next));
      const changes = all.filter(({ path }) => path.startsWith("/www"));
      return { changes, lost: [] };
    }),
  };
  const common = byPath(tree(given.common ?? given.history.at(-1) ?? ""));
  const made = planSite(survey, common, { protectsEdits: true, ...given, revision });
  const after = (node: string, files: readonly FileEntry[]) => [
    ...made.files,
    ...sortEntries(
      applyChanges(byPath(under("/www", files)), made.content.plan.changes[node] ?? []).values(),
    ),
  ];
  return { ...made, ip1: after("ip1", here), ip2: after("ip2", there) };
}

suite("the plan of a deployment", () => {
  const both = { history: ["www/a=1"], here: "www/a=2 www/b=1", there: "www/a=3 www/c=1" };

  test("a page that both hosts have changed stays, and is unmet; the rest is deployed", () => {
    const { ip2, content } = plan(both);
    assert.deepEqual([ip2, content.unmet], [tree("www/a=3 www/b=1 www/c=1"), ["/www/a"]]);
  });

  test("without protect-edits this host wins, and the other's own change stays", () => {
    const { ip2, content } = plan({ ...both, protectsEdits: false });
    assert.deepEqual([ip2, content.unmet], [tree("www/a=2 www/b=1 www/c=1"), []]);
  });

  for (const protectsEdits of [true, false]) {
    test(`logs and pages that name their host are no conflict; protected: ${protectsEdits}`, () => {
      const [here, there] = ["www/a.log=1 www/who=on,ip1", "www/a.log=2 www/who=on,ip2"];
      const { ip2, content } = plan({ history: [""], here, there, protectsEdits });
      assert.deepEqual([ip2, content.unmet], [tree(there), []]);
    });
  }

  const odd = { unsafe: ["/www/\ufffd"] };
  for (const [rule, here, unread, unmet] of [
    ["a name that is not UTF-8 is unmet", "", { ip1: odd }, odd.unsafe],
    ["unless the other host has it too", "", { ip1: odd, ip2: odd }, []],
    [
      "a change behind a link of the other host is unmet",
      "www/a=1",
      { ip2: { unsafe: ["/www"] } },
      ["/www"],
    ],
    ["without a change, that link fails nothing", "", { ip2: { unsafe: ["/www"] } }, []],
  ] as const) {
    test(rule, () => {
      assert.deepEqual(plan({ history: [""], here, there: "", unread }).content.unmet, unmet);
    });
  }

  for (const [rule, writable, [ours, theirs], unmet] of [
    ["a page in a folder that is writable only there is unmet", ["/www/d", "ip2"], "21", true],
    ["so is its removal", ["/www/d", "ip2"], "-1", true],
    ["the other host's own change in it is not", ["/www/d", "ip2"], "12", false],
    ["nor is its own removal", ["/www/d", "ip2"], "1-", false],
    ["nor is a change that both have", ["/www/d", "ip2"], "22", false],
    ["nor an upload", ["/www/d", "ip1", "ip2"], "21", false],
    ["nor a cache", ["/www/cache", "ip2"], "21", false],
  ] as const) {
    test(rule, () => {
      const folder = writable[0].slice(1);
      const page = (text = "") => `${folder}/b=1${text === "-" ? "" : ` ${folder}/a=${text}`}`;
      const made = plan({ history: [page("1")], here: page(ours), there: page(theirs), writable });
      assert.deepEqual([made.content.unmet, made.content.patch], [unmet ? [writable[0]] : [], []]);
    });
  }

  const kinds: Readonly<Record<string, Partial<Situation>>> = {
    "a name that is not UTF-8": { unread: { ip1: odd } },
    "a folder that is writable only there": { here: "www/d/a=2", writable: ["/www/d", "ip2"] },
  };
  for (const [kind, left] of Object.entries(kinds)) {
    test(`${kind} fails only a deployment that is about it`, () => {
      const fails = (edit: string, more: Partial<Situation> = {}): boolean => {
        const here = `${left.here ?? "www/d/a=1"} ${edit}`;
        const given = { history: ["www/d/a=1"], there: "www/d/a=1", ...left, here, ...more };
        return plan(given).content.unmet.length > 0;
      };
      assert.deepEqual([fails("etc/a=1"), fails("www/b=1", { isOld: true })], [false, false]);
      const about = [fails("www/b=1"), fails("", { isOld: true })];
      assert.deepEqual(
        [...about, fails("etc/a=1", { overwritesContent: true })],
        [true, true, true],
      );
    });
  }

  test("a conflict fails a deployment of the configuration too", () => {
    const { content } = plan({ ...both, here: "www/a=2 etc/a=1", isOld: true });
    assert.deepEqual(content.unmet, ["/www/a"]);
  });

  test("a root that is too large is left to a comparison, and fails its rollback", () => {
    const sides = { here: "www/a=2", there: "www/a=2", unread: { ip1: { large: ["/www"] } } };
    const given = { ...sides, history: ["www/a=1", "www/a=2"] };
    const { unmet, unread } = plan(given).content;
    assert.deepEqual([unmet, unread], [[], ["/www"]]);
    assert.deepEqual(plan({ ...given, here: "www/a=2 etc/a=1" }).content.unread, []);
    assert.deepEqual(plan({ ...given, revision: 0, withContent: true }).content.unmet, ["/www"]);
    assert.deepEqual(plan({ ...given, revision: 0 }).content.pages[0]?.paths, ["/www"]);
  });

  for (const [rule, here, there, conflicts] of [
    ["dated comments on both hosts are no conflict", "etc/a=#2,x", "etc/a=#3,x", 0],
    ["nor are they above the same new line", "etc/a=#2,y", "etc/a=#3,y", 0],
    ["a note on the other host alone is one", "etc/a=#1,x", "etc/a=#3,x", 1],
    ["and so are different lines", "etc/a=#2,y", "etc/a=#3,z", 1],
  ] as const) {
    test(rule, () => {
      const made = plan({ history: ["etc/a=#1,x"], here: `${here} www/new=1`, there });
      assert.equal(made.conflicts.length, conflicts);
      if (conflicts === 0) assert.deepEqual([made.changes, made.content.patch.length], [[], 1]);
    });
  }

  test("only what is certainly a comment counts as one", () => {
    const isSame = (path: string, text: string) =>
      withoutComments(path, text) !== null &&
      withoutComments(path, text) === withoutComments(path, text.replace("1", "2"));
    const comments = ["  # it's 1\nx", "deny all; # 1\r\n", "# 1 M\ufffdrz\nx"];
    const others = ['return 200 "a\n# 1\n";', "Header set a #1", "a /b#1;", "# 1 \\\nDeny"];
    others.push("Header set a \\\n# 1", "# 1\nM\ufffdrz");
    assert.deepEqual(
      [...comments, ...others].filter((text) => isSame("a.conf", text)),
      comments,
    );
    assert.deepEqual([isSame("a.cfg", "maxconn 5 # 1"), isSame("a.css", "#a1 {}")], [true, false]);
  });

  test("a release of any size is summed up in a few lines", () => {
    const paths = Array.from({ length: 900 }, (_, at) => `/www/r2/d${at % 30}/f${at}`);
    const sums = sumUpByFolder(
      paths.map((path) => ({ path, how: "added" })),
      ["/www"],
    );
    assert.deepEqual(
      sums.map(({ folder, added }) => [folder, added]),
      [["/www/r2", 900]],
    );
  });
});

suite("the plan of a rollback", () => {
  const history = ["etc/a=1 etc/b=old www/p=1", "etc/a=2 etc/b=old www/p=2"];
  const onBoth = (now: string) => ({ history, here: now, there: now, common: now, revision: 0 });

  for (const protectsEdits of [true, false]) {
    test(`a later edit on both hosts stays; protected: ${protectsEdits}`, () => {
      const made = plan({ ...onBoth("etc/a=2 etc/b=new etc/d/c=1 www/p=2"), protectsEdits });
      assert.deepEqual(made.ip2, tree("etc/a=1 etc/b=new etc/d/c=1 www/p=2"));
      assert.deepEqual(made.conflicts, []);
      assert.deepEqual(
        made.content.pages.flatMap(({ paths }) => paths),
        ["/www/p"],
      );
    });
  }

  test("--with-content takes the pages back, and --overwrite the later edits", () => {
    const made = plan({
      ...onBoth("etc/a=2 etc/b=new www/p=2"),
      withContent: true,
      overwrites: true,
    });
    assert.deepEqual(made.ip1, tree(history[0] ?? ""));
  });

  for (const [rule, here, there, conflicts] of [
    ["an edit on this host stops it", "etc/a=2 etc/b=new", "etc/a=2 etc/b=old", ["ip1 /etc/b"]],
    ["so does one on the other", "etc/a=2 etc/b=old", "etc/a=2 etc/b=new", ["ip2 /etc/b"]],
    [
      "and one of the deployed file",
      "etc/a=3 etc/b=old",
      "etc/a=3 etc/b=old",
      ["ip2 /etc/a", "ip1 /etc/a"],
    ],
    ["a new date in that file does not", "etc/a=#8,2 etc/b=old", "etc/a=#9,2 etc/b=old", []],
  ] as const) {
    test(rule, () => {
      const made = plan({
        history,
        here,
        there,
        revision: 1,
        ...(here === there && { common: here }),
      });
      assert.deepEqual(
        made.conflicts.map(({ node, path }) => `${node} ${path}`),
        conflicts,
      );
    });
  }

  test("one to the revision in force discards this host's edit, and names it", () => {
    const given = { history, here: "etc/a=2 etc/b=new", there: "etc/a=2 etc/b=old", revision: 2 };
    const { conflicts, edits } = plan(given);
    const lost = edits.flatMap((one) => one.lost.map(({ path }) => `${one.node} ${path}`));
    assert.deepEqual([conflicts, lost], [[], ["ip1 /etc/b"]]);
    assert.notDeepEqual(plan({ ...given, there: given.here, common: given.here }).conflicts, []);
  });

  test("a second step back undoes a deployment, and not the edits that one has found", () => {
    const rows = [
      ["deployed", 0, 0],
      ["deployed", 1, 0],
      ["found", 2, 0],
      ["deployed", 3, 0],
      ["deployed", 4, 3],
    ] as const;
    const all = rows.map(([state, replaces, restores], at) => ({
      ...{ number: at + 1, state, replaces, restores, id: "", files: "", node: "", by: "" },
      ...{ atWallMs: 0, changes: [], changeCount: 0 },
    }));
    assert.deepEqual([findStepBack(all, 4), findStepBack(all, 5)], [3, 1]);
  });
});

suite("plans for random sites", () => {
  /** Changes some names of a site. A name is a file, a link, a folder with files, or absent. */
  const change = (dice: Dice, words: readonly string[], mark: string): readonly string[] =>
    ["etc/x", "etc/y", "www/a", "www/b", "www/c"].flatMap((name) => {
      const own = words.filter((word) => word.startsWith(name));
      if (!dice.happens(300)) return own;
      const inner = own.filter((word) => word.startsWith(`${name}/q`));
      return dice.pick([
        [],
        [`${name}=${mark}`],
        [`${name}>${mark}`],
        [`${name}/p=${mark}`, ...inner],
        [`${name}/q=${mark}`],
      ]);
    });
  const draw = (seed: number) => {
    const dice = new Dice(seed, "plans");
    const first = change(dice, change(dice, [], "0"), "1");
    const second = change(dice, first, "2");
    const shared = dice.happens(500) ? change(dice, second, "3") : second;
    const [here, there] = ["h", "t"].map((mark) =>
      (dice.happens(600) ? change(dice, shared, mark) : shared).join(" "),
    );
    const history = [first.join(" "), second.join(" ")];
    return {
      history,
      common: shared.join(" "),
      here: here ?? "",
      there: there ?? "",
      protectsEdits: dice.happens(500),
    };
  };
  const assertWhole = (files: readonly FileEntry[], seed: number): void => {
    const all = byPath(files);
    for (const folder of files.flatMap(({ path }) => listParents(path)))
      assert.equal(all.get(folder)?.kind, "folder", `seed ${seed}: ${folder}`);
  };

  test("a deployment meets or names each change, loses no edit, and is done after one run", () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const given = draw(seed);
      const made = plan(given);
      const [common, after] = [byPath(tree(given.common)), byPath(made.ip2)];
      assertWhole(made.ip2, seed);
      const changed = (text: string) =>
        tree(text).filter(
          (one) => one.kind !== "folder" && !isSameEntry(one, common.get(one.path)),
        );
      for (const one of changed(given.here)) {
        const isNamed = made.content.unmet.includes(one.path);
        assert.ok(isNamed || isSameEntry(after.get(one.path), one), `seed ${seed}: ${one.path}`);
      }
      for (const one of given.protectsEdits ? changed(given.there) : []) {
        const isNamed = made.conflicts.some(({ path }) => path === one.path);
        assert.ok(isNamed || isSameEntry(after.get(one.path), one), `seed ${seed}: ${one.path}`);
      }
      const again = plan({ ...given, here: made.ip1, there: made.ip2 });
      assert.deepEqual([again.ip2, again.content.patch], [made.ip2, []], `seed ${seed}`);
    }
  });

  test("a rollback undoes nothing that came later, unless it stops", () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const given = { ...draw(seed), revision: 0, protectsEdits: true, withContent: true };
      const made = plan(given);
      for (const [before, after] of [
        [given.here, made.ip1],
        [given.there, made.ip2],
      ] as const) {
        assertWhole(after, seed);
        const later = tree(before).filter(({ content }) => /[3ht]/.test(content));
        for (const one of made.conflicts.length > 0 ? [] : later)
          assert.deepEqual(byPath(after).get(one.path), one, `seed ${seed}`);
      }
    }
  });
});
