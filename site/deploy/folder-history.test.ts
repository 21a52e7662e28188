import assert from "node:assert/strict";
import * as fs from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { FolderPair } from "../../test/support/site/folder-pair.ts";
import { issueCertificate } from "../../test/support/site/issue-certificate.ts";

const USERS = "alice\nbob\ncarol\n";
const WITHOUT_BOB = "alice\ncarol\n";
const FIRST = { "conf/main": "1", "conf/users": USERS, "www/orders": "id\n", "www/index": "1" };

suite("a folder and the edits on the hosts", () => {
  let site: FolderPair;
  const expectStop = async (name: string): Promise<void> => {
    const { stop } = await site.deploy({ isForced: true });
    assert.deepEqual([stop?.code, stop?.subject], ["folderEdit", site.pair.site.at(name)]);
  };
  /** Gives both hosts the records that 0.10.0 would have stored. */
  const forgetVersions = (): void => {
    for (const store of [site.pair.store("ip1"), site.pair.store("ip2")]) {
      const list = store.readList("web");
      const revisions = list.revisions.map(({ isFromFolder: _, ...one }) => {
        if (one.brought === undefined) return one;
        return {
          ...one,
          brought: store.write({ ...store.read<object>(one.brought), versions: undefined }),
        };
      });
      store.writeList("web", { ...list, revisions });
    }
  };

  setup(async () => {
    site = await new FolderPair().begin(FIRST);
    site.write(FIRST);
  });
  teardown(() => site.remove());

  const EDITS = [
    ["a changed file", "conf/users", WITHOUT_BOB],
    ["a removed file", "conf/users", null],
    ["a file of an application", "www/orders", "id\n1\n"],
  ] as const;
  for (const record of ["a record", "a record of 0.10.0", "no record"] as const) {
    for (const how of ["deployed", "made on both hosts"] as const) {
      for (const [what, name, text] of EDITS) {
        test(`with ${record}, ${what} that was ${how} stops it`, async () => {
          if (record !== "no record") await site.pass();
          if (how === "deployed") await site.deployByHand({ [name]: text });
          else site.pair.put("both", { [name]: text });
          await site.pair.compare();
          if (record === "a record of 0.10.0") forgetVersions();
          site.write({ "conf/main": "2" });
          await expectStop(name);
          site.write({ [name]: text });
          await site.pass();
          assert.deepEqual(site.read([name, "conf/main"]), [text ?? false, "2"]);
        });
      }
    }
  }

  for (const isBrought of [false, true]) {
    const page = isBrought ? "a later folder has brought" : "no folder has brought";
    /** Leaves ip2 behind, with a revision that lacks the page. */
    const restoreEarlier = async (): Promise<void> => {
      const { text } = site.pair.backUp("ip2");
      site.write({ "www/index": "2" });
      if (isBrought) await site.pass();
      else await site.deployByHand({ "www/index": "2" });
      site.pair.restore("ip2", text);
      site.write({ "www/index": "3" });
    };

    test(`a restored host's edit of a page that ${page} stops it`, async () => {
      await restoreEarlier();
      site.pair.put("ip2", { "www/index": "by hand" });
      const { stop } = await site.deploy();
      assert.deepEqual([stop?.code, stop?.node], ["folderEdit", "ip2"]);
    });

    test(`a restored host's former version of a page that ${page} is no edit`, async () => {
      await restoreEarlier();
      site.pair.put("ip2", { "www/index": "1" });
      await site.pass();
      assert.deepEqual(site.read(["www/index"]), ["3"]);
    });
  }

  test("a file may have more than the edit, but not less", async () => {
    await site.pass();
    await site.deployByHand({ "conf/users": WITHOUT_BOB });
    site.write({ "conf/users": `${USERS}dave\n` });
    await expectStop("conf/users");
    site.write({ "conf/users": `${WITHOUT_BOB}dave\n` });
    await site.pass();
  });

  test("a first folder may change a line again, but not lack an edit", async () => {
    await site.deployByHand({ "conf/users": WITHOUT_BOB, "conf/main": "2" });
    site.write({ "conf/users": `${USERS}dave\n`, "conf/main": "3" });
    await expectStop("conf/users");
    site.write({ "conf/users": null });
    await site.pass();
  });

  test("a first folder that has changed that line before the hosts did is stopped", async () => {
    site.write({ "conf/main": "3" });
    fs.utimesSync(site.inFolder("conf/main"), 1, 1);
    await site.deployByHand({ "conf/main": "2" });
    await expectStop("conf/main");
  });

  test("the rollback of a folder keeps an edit that has only gone along with it", async () => {
    site.write({ "conf/users": null });
    await site.pass();
    site.pair.put("ip1", { "conf/users": WITHOUT_BOB });
    site.write({ "conf/main": "2" });
    await site.pass();
    await site.rollBack();
    assert.deepEqual(site.read(["conf/main", "conf/users"]), ["1", WITHOUT_BOB]);
  });

  test("an edited file is not pruned, and becomes the hosts' own without --prune", async () => {
    await site.pass();
    await site.deployByHand({ "www/orders": "id\n1\n" });
    site.write({ "www/orders": null });
    await expectStop("www/orders");
    await site.pass({ prunes: false });
    site.write({ "conf/main": "2" });
    await site.pass();
    site.pair.put("ip1", { "www/orders": "id\n1\n2\n" });
    await site.deployByHand({ "conf/other": "1" });
    for (const _ of [1, 2]) await site.rollBack();
    assert.deepEqual(site.read(["www/orders", "conf/main"]), ["id\n1\n2\n", "1"]);
  });

  test("--overwrite names and keeps a deployed edit, and a rollback protects it", async () => {
    await site.pass();
    await site.deployByHand({ "conf/users": WITHOUT_BOB });
    const { shown, notes } = await site.pass({ overwrites: true });
    assert.deepEqual(shown?.replaced.map(({ node }) => node).sort(), ["ip1", "ip2"]);
    const copies = notes.flatMap(({ code, value }) =>
      code === "kept" ? fs.readFileSync(value + site.pair.site.at("conf/users"), "utf8") : [],
    );
    assert.deepEqual(copies, [WITHOUT_BOB, WITHOUT_BOB]);
    await site.rollBack();
    await expectStop("conf/users");
  });

  for (const isAdopted of [true, false]) {
    test(`a rollback is no edit${isAdopted ? "" : ", also that of a first folder"}`, async () => {
      if (isAdopted) await site.pass();
      site.write({ "conf/main": "2", "conf/new": "2", "www/index": "2", "conf/users": null });
      for (const _ of [1, 2]) {
        await site.pass();
        await site.rollBack();
      }
      site.write({ "conf/main": "3", "conf/new": null, "www/index": "3", "conf/users": "dave\n" });
      await site.pass();
      await site.rollBack();
      await site.deployByHand({ "conf/main": "by hand" });
      await expectStop("conf/main");
    });
  }

  test("a folder may take back its own changes, and bring a pruned file again", async () => {
    await site.pass();
    site.write({ "conf/main": "2", "conf/users": null, "www/orders": null });
    await site.pass();
    site.write(FIRST);
    await site.pass();
    assert.deepEqual(site.read(Object.keys(FIRST)), Object.values(FIRST));
  });

  test("a renewed certificate is kept, until the folder has a later one", async () => {
    const by = issueCertificate("Authority");
    const [first, renewed, latest] = [-30, -20, -10].map((day) => {
      const { pem, key } = issueCertificate("shop.example", { by, days: [day, 90] });
      return { "conf/shop.crt": pem, "conf/shop.key": key };
    });
    const read = () => site.read(["conf/shop.crt", "conf/shop.key"]);
    site.write({ ...first });
    await site.pass();
    await site.deployByHand({ ...renewed });
    site.write({ "conf/main": "2" });
    await site.pass();
    assert.deepEqual(read(), Object.values({ ...renewed }));
    site.write({ ...latest });
    await site.pass();
    assert.deepEqual(read(), Object.values({ ...latest }));
  });
});
