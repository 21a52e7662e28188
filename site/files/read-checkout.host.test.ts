import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { setup, suite, teardown, test } from "mocha";
import { FolderPair } from "../../test/support/site/folder-pair.ts";

const GIT =
  "git() { command git -c user.name=t -c user.email=t@example.com -c init.defaultBranch=main " +
  '-c protocol.file.allow=always "$@"; }; commit() { git add -A; git commit -qm "${1:-change}"; }';

suite("a deployment from a Git checkout", () => {
  let site: FolderPair;
  /** Runs shell commands in the repository `site`, which has the server's folder at its top. */
  const run = (line: string): string =>
    execFileSync("bash", ["-ec", `${GIT}; ${line}`], {
      ...{ cwd: site.folder.at("site"), encoding: "utf8", stdio: "pipe" },
    }).trim();
  const from = (name = "site") => ({ from: site.folder.at(name), to: site.pair.site.at("conf") });
  const read = (...names: string[]) => site.read(names.map((name) => `conf/${name}`));
  const lastCommit = () => site.pair.store("ip2").readList("web").revisions.at(-1)?.commit;
  const addSubmodule = (path: string) =>
    run(`git init -q ../sub; (cd ../sub; echo '*~' >.gitignore; printf 1 >rule; commit);
      git submodule add -q ../sub ${path}; commit`);

  setup(async () => {
    site = await new FolderPair().begin({ "conf/main.conf": "1", "www/index": "1" });
    site.folder.put({ "site/a": "1", "site/d/b": "1" });
    run("git init -q; commit first");
  });
  teardown(() => site.remove());

  for (const [where, name, make] of [
    ["a work tree", "site", ""],
    ["a linked work tree", "linked", "git worktree add -q ../linked; cd ../linked"],
    ["a subfolder", "site/d", "cd d"],
  ] as const) {
    test(`in ${where}, ignored files are left out, but tracked and new ones are not`, async () => {
      run(`printf '*.env\\ncache/\\n' >.gitignore; touch x.env d/x.env; git add -f .; commit
        ${make}
        mkdir cache; touch cache/c y.env new`);
      const { shown } = await site.pass(from(name));
      assert.deepEqual(read("x.env", "new", "y.env", "cache"), ["", "", false, false]);
      assert.deepEqual(
        shown?.leftOut?.map((one) => one.name),
        ["cache/", "y.env"],
      );
    });
  }

  test("hidden files and editors' copies are deployed only if Git tracks them", async () => {
    run("touch d/.tracked; commit; mkdir d/.vim; touch d/.env d/b~ d/.vim/x d/.htaccess");
    const { shown } = await site.pass(from());
    const names = ["d/.tracked", "d/.htaccess", "d/.env", "d/b~", "d/.vim/x"];
    assert.deepEqual(read(...names), ["", "", false, false, false]);
    assert.equal(shown?.hasUncommittedChanges, true);
  });

  test("a folder that Git ignores as a whole, or without .git, is a plain one", async () => {
    run("echo build >.gitignore; mkdir build; echo c >build/.gitignore; touch build/c");
    await site.pass(from("site/build"));
    run("rm -rf .git");
    await site.pass(from());
    assert.deepEqual([read("build/c"), lastCommit()], [[""], undefined]);
  });

  test("a submodule has its own rules, and is refused where it is missing", async () => {
    addSubmodule("rules");
    run(
      "touch rules/rule~; git clone -q . ../clone; git archive --prefix=export/ HEAD | tar xC ..",
    );
    await site.pass(from());
    assert.deepEqual(read("rules/rule", "rules/rule~"), ["1", false]);
    for (const name of ["clone", "export"])
      assert.equal(await site.refusal(from(name)), "badSource submodule");
  });

  test("a missing submodule beside the site does not matter", async () => {
    addSubmodule("docs/theme");
    run("git clone -q . ../clone");
    await site.pass(from("clone"));
  });

  for (const [filter, text] of [
    ["lfs", "version https://git-lfs.github.com/spec/v1\\noid sha256:0\\nsize 1\\n"],
    ["git-crypt", "\\0GITCRYPT\\0xyz"],
    ["other", "stored"],
  ] as const) {
    test(`a file is refused until its filter has run: ${filter}`, async () => {
      run(`printf '${text}' >a; commit; echo 'a filter=${filter}' >.gitattributes;
        git add .gitattributes; git commit -qm filter; git config filter.lfs.process '';
        git config filter.lfs.required false`);
      assert.equal(await site.refusal(from()), "badSource unfiltered");
      run(`git config filter.${filter}.clean cat; printf plain >a; commit`);
      await site.pass(from());
    });
  }

  test("a merge conflict is refused", async () => {
    run("git checkout -qb other; echo 2 >a; commit; git checkout -q main; echo 3 >a; commit");
    run("git merge other || true");
    assert.equal(await site.refusal(from()), "badSource unmerged");
  });

  test("what a sparse checkout lacks is not pruned", async () => {
    await site.pass(from());
    run("git sparse-checkout set --cone other; printf 2 >a");
    const { shown } = await site.pass(from());
    assert.deepEqual(
      [read("a", "d/b"), shown?.leftOut],
      [["2", "1"], [{ name: "d/b", why: "sparse" }]],
    );
  });

  test("a umask closes no new file or folder", async () => {
    run("umask 077; mkdir e; touch c e/f");
    await site.pass(from());
    assert.deepEqual(site.modes("conf/c", "conf/e", "conf/e/f"), ["644", "755", "644"]);
  });

  test("a revision has the commit, and says if a file of the site differs from it", async () => {
    const subject = 'Add "ü" %s $(x)';
    for (const [change, hasUncommittedChanges] of [
      [`echo 2 >a; commit '${subject}'; touch README.md`, false],
      ["echo 3 >a", true],
      ["git checkout -q a; touch c", true],
      ["rm c d/b", true],
    ] as const) {
      const id = run(`${change}; git rev-parse HEAD`);
      await site.pass(from());
      assert.deepEqual(lastCommit(), { id, subject, hasUncommittedChanges });
    }
  });

  test("a repository without a commit is deployed, and a damaged one is refused", async () => {
    run("rm -rf .git; git init -q");
    await site.pass(from());
    assert.equal(lastCommit(), undefined);
    run("echo nonsense >.git/index");
    assert.equal((await site.deploy(from())).stop?.code, "gitFailed");
  });
});
