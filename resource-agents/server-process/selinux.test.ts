/** With a mock of the kernel; `npm run test:long -- guest` has the real ones. */
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import type { CommandResult } from "../contract.ts";
import { checkSelinux, compareSelinux } from "./selinux.ts";

const PORTS = { listeners: [80, 8088], backends: [9001] };

suite("SELinux for a server", () => {
  let root: string;
  let denied: string;
  const put = (path: string, text: string | Buffer): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  const check = async (type: string, usesUnit = true) => {
    const run = async (command: string): Promise<CommandResult> => {
      const stdout = command === "stat" ? `system_u:object_r:${type}:s0\n` : denied;
      return { kind: "exited", status: 0, stdout, stderr: "" };
    };
    const found = await checkSelinux({ run, usesUnit }, { binary: root, ...PORTS }, root);
    return found.map(({ severity, remedy }) => `${severity}: ${remedy.split(" || ")[0]}`);
  };
  setup(() => {
    root = mkdtempSync(join(tmpdir(), "lb-selinux-"));
    denied = "connect:9001\nbind:8088\n";
    put("/sys/fs/selinux/enforce", "1");
    put("/sys/fs/selinux/status", Buffer.of(130));
    put("/sys/fs/selinux/booleans/haproxy_connect_any", "0 0");
    put("/sys/fs/selinux/booleans/httpd_can_network_connect", "1 1");
  });
  teardown(() => rmSync(root, { recursive: true }));

  test("a denied port blocks and a denied backend warns until the policy changes", async () => {
    const found = [
      "blocks: semanage port -a -t http_port_t -p tcp 8088",
      "warns: setsebool -P haproxy_connect_any on",
    ];
    assert.deepEqual(await check("haproxy_exec_t"), found);
    denied = "";
    assert.deepEqual(await check("haproxy_exec_t"), found);
    put("/sys/fs/selinux/status", Buffer.of(132));
    assert.deepEqual(await check("haproxy_exec_t"), []);
  });

  test("a policy that denies the probe itself blocks nothing", async () => {
    denied = "bind:0\nbind:80\nbind:8088\n";
    assert.deepEqual(await check("httpd_exec_t"), ["warns: "]);
  });

  test("a server that is not confined has no findings", async () => {
    assert.deepEqual([await check("bin_t"), await check("httpd_exec_t", false)], [[], []]);
    put("/sys/fs/selinux/enforce", "0");
    assert.deepEqual(await check("httpd_exec_t"), []);
  });

  test("its own booleans and the labels of its own ports are compared", () => {
    const labels = ["8080-8090", "2222"].map((ports) => `portcon tcp ${ports} u:r:http_port_t:s0`);
    put("/var/lib/selinux/targeted/active/ports.local", labels.join("\n"));
    const compare = (module: "httpd" | "haproxy") =>
      compareSelinux(module, PORTS, root).map(({ name }) => name);
    const [mode, label] = ["SELinux mode", "SELinux label of port 8088"];
    assert.deepEqual(compare("httpd"), [mode, "SELinux boolean httpd_can_network_connect", label]);
    assert.deepEqual(compare("haproxy"), [mode, label]);
  });
});
