import assert from "node:assert/strict";
import { tmpdir } from "node:os";
import { suite, test } from "mocha";
import { type FolderLook, openHostLooks, readNames } from "./inspect-host.ts";

const PLAN = { stateFolder: tmpdir(), logFolder: tmpdir(), nodes: [], ownAddresses: [] };

suite("what a node finds on its host", () => {
  test("a folder that can be written to, and its addresses", async () => {
    const { host } = await openHostLooks(PLAN)();
    assert.equal(host.stateFolder, "");
    assert.ok(host.addresses.length === 0 || host.addresses.includes("127.0.0.1"));
  });

  test("an address counts that the kernel shows on a link without a carrier", async () => {
    const shown = { ip: "192.0.2.18", prefixLength: 24, nic: "eth9", remainingMs: null };
    const { host } = await openHostLooks(PLAN, { addresses: { list: async () => [shown] } })();
    assert.deepEqual(host.addresses, ["192.0.2.18"]);
  });

  test("a folder that takes nothing is named with the reason", async () => {
    const { host } = await openHostLooks({ ...PLAN, stateFolder: "/proc/1" })();
    assert.match(host.stateFolder, /^folder "\/proc\/1": /);
  });

  test("folders of one file system are one disk, by the name of the first", async () => {
    const space = { totalBytes: 100, freeBytes: 10, fileCountMax: 0, freeFileCount: 0 };
    const devices = new Map([
      ["/", 1],
      ["/state", 2],
      ["/log", 1],
    ]);
    const ask = async (folder: string): Promise<FolderLook> => {
      return { trouble: "", space: { device: devices.get(folder) ?? 0, ...space } };
    };
    const plan = { ...PLAN, stateFolder: "/state", logFolder: "/log" };
    const { disks } = await openHostLooks(plan, { ask })();
    assert.deepEqual(disks, [
      { folder: "/", uses: ["root", "log"], ...space },
      { folder: "/state", uses: ["state"], ...space },
    ]);
  });

  test("a system that is read-only by design is no disk that fills", async () => {
    const ask = async (folder: string): Promise<FolderLook> => ({
      trouble: folder === "/" ? 'folder "/": on a file system that is read-only' : "",
      space: null,
    });
    const { host, disks } = await openHostLooks(PLAN, { ask })();
    assert.deepEqual([host.stateFolder, host.logFolder, disks], ["", "", []]);
  });

  test("files are not read while a disk hangs, which would stop the agent", async () => {
    let reads = 0;
    const checkFiles = () => {
      reads += 1;
      return { clusterFiles: "", cibFile: "" };
    };
    const hangs = { ask: () => new Promise<FolderLook>(() => {}), answerMaxMs: 1 };
    await openHostLooks({ ...PLAN, checkFiles }, hangs)();
    assert.equal(reads, 0);
    await openHostLooks({ ...PLAN, checkFiles })();
    assert.equal(reads, 1);
  });

  test("of several lines for a name the first counts, whatever its letters", () => {
    const lines = [
      { ip: "192.0.2.9", names: ["other", "ip2"] },
      { ip: "192.0.2.2", names: ["ip2"] },
    ];
    assert.deepEqual(readNames(lines, ["IP2", "ip1"]), [{ node: "IP2", ip: "192.0.2.9" }]);
  });
});
