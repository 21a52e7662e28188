import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { suite, test } from "mocha";

/** A FUSE mount that no program serves hangs like NFS without its server. */
const SCRIPT = `
mount -t tmpfs test /mnt; mkdir -p /mnt/www/share /mnt/other; ln -s /mnt/www/share/a /mnt/link
exec 7<>/dev/fuse
mount -it fuse -o fd=7,rootmode=40000,user_id=0,group_id=0 share /mnt/www/share
exec "$0" --import=./scripts/typescript.mjs --input-type=module -e "$1"`;

const PROGRAM = `
import { findHungShares } from "./agent/shell/inspector/probe-shares.ts";
const look = async (path, more) =>
  (await findHungShares([{ path, role: "root" }], { answerMaxMs: 200, ...more })).length;
const paths = ["/mnt/www/share/a/b", "/mnt/www", "/mnt/link", "/mnt/other"];
const working = { mounts: [{ id: "0", point: "/mnt", type: "nfs" }], answerMaxMs: 60_000 };
const counts = await Promise.all([...paths.map((path) => look(path)), look("/mnt/other", working)]);
console.log(counts.join(" "));`;

suite("a share that hangs", () => {
  test("is found below, above and behind a link from a server's path, and nowhere else", () => {
    const words = ["--mount", "bash", "-ec", SCRIPT, process.execPath, PROGRAM];
    assert.equal(execFileSync("unshare", words, { encoding: "utf8" }), "1 1 1 0 0\n");
  });
});
