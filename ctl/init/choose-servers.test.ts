import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import { createServer as createTcpServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { decideServers, type HostServers } from "./choose-servers.ts";
import { findPages } from "./find-pages.ts";
import { findConfig, listPublished, listRequired } from "./find-units.ts";

suite("the server that init chooses", () => {
  const [cache, ssh] = [
    { name: "cache", ports: [80] },
    { name: "ssh", ports: [22] },
  ];
  const decide = async (host: Partial<HostServers>, canStart = true) => {
    const all = { running: [], installed: [], units: [], ...host };
    const { names, offered } = await decideServers(all, async () => canStart);
    return [names, offered.map(({ name }) => name)];
  };

  test("a built-in server that can be paired is chosen, and a unit is only offered", async () => {
    for (const running of [["nginx"], []]) {
      const host = { running, installed: ["nginx"], units: [cache, ssh] };
      assert.deepEqual(await decide(host), [["nginx"], ["cache"]]);
    }
  });

  test("otherwise it is the unit with the web ports", async () => {
    for (const installed of [[], ["nginx"], ["httpd", "nginx"]]) {
      assert.deepEqual(await decide({ installed, units: [cache, ssh] }, false), [["cache"], []]);
    }
  });

  test("a unit on another port is named, and not guessed", async () => {
    await assert.rejects(
      decide({ units: [ssh] }),
      /--server UNIT \(found: ssh on 22\).*--server none/,
    );
  });

  test("two running built-in servers need a choice", async () => {
    const host = { running: ["nginx", "haproxy"], units: [cache] };
    await assert.rejects(decide(host), /--server nginx\|haproxy\|cache/);
  });
});

suite("what init finds of a unit", () => {
  let root = "";
  let server: Server | undefined;
  setup(() => {
    root = mkdtempSync(join(tmpdir(), "lb-find-units-"));
  });
  teardown(() => {
    server?.close();
    rmSync(root, { recursive: true });
  });
  const write = (path: string, text = ""): string => {
    mkdirSync(dirname(root + path), { recursive: true });
    writeFileSync(root + path, text);
    return root + path;
  };
  const facts = {
    id: "front@a.service",
    program: "/opt/frontd",
    workingFolder: "/opt",
    isContainer: false,
  };

  test("the files of its command line and its folder, and nothing that it writes", () => {
    const files = ["/etc/front/a.vcl", "/opt/conf/b.yml", "/etc/ssl/c.pem"];
    const others = ["/var/lib/front/x", "/opt/a.log", "/etc/hosts", "/etc/front/acme.json"];
    for (const path of [...files, ...others, "/opt/frontd"]) write(path);
    const words = ["/opt/frontd", "-f", "/etc/front/a.vcl", "--more=conf/b.yml,/etc/ssl/c.pem"];
    const found = findConfig(
      facts,
      [...words, ...others, "/opt/conf", "/etc/ssl", "/no/file"],
      root,
    );
    assert.deepEqual(found, [...files, "/etc/front"]);
  });

  test("without an option, the file of its own name", () => {
    for (const name of ["front.yml", "routes.yml", "front.yml.bak"]) write(`/etc/front/${name}`);
    assert.deepEqual(findConfig(facts, ["frontd"], root), ["/etc/front/front.yml", "/etc/front"]);
  });

  test("a main file beside its folder of drop-ins, and the folder of its package", () => {
    for (const path of ["front.conf", "front.d/a", "fro/fro.conf", "config.ini"])
      write(`/etc/${path}`);
    assert.deepEqual(findConfig(facts, ["frontd"], root, ["/etc/fro"]), [
      ...["/etc/front.conf", "/etc/fro/fro.conf", "/etc/front.d", "/etc/fro"],
    ]);
  });

  test("the file of its daemon, and those that its unit requires", () => {
    write("/etc/frontd.conf");
    assert.deepEqual(findConfig({ ...facts, program: "/opt/a" }, ["a"], root), [
      "/etc/frontd.conf",
    ]);
    const text = "ConditionPathExists=/etc/a.conf\nConditionPathExists=!/etc/off\n";
    assert.deepEqual(listRequired(text), ["/etc/a.conf"]);
  });

  test("not the folder of its interpreter, nor that of a built-in server", () => {
    for (const path of ["/etc/python3/a", "/etc/nginx/a.pem", "/opt/app.py"]) write(path);
    const script = { ...facts, id: "app.service", program: "/usr/bin/python3" };
    assert.deepEqual(findConfig(script, ["python3", "app.py", "/etc/nginx"], root), [
      "/opt/app.py",
    ]);
    assert.deepEqual(findConfig(script, ["python3", "-m", "app"], root), []);
  });

  test("of a container, the host's side of its volumes and ports", () => {
    for (const path of ["/etc/edge/a.yml", "/etc/inner/a.yml", "/etc/docker/x"]) write(path);
    const line =
      "docker run -v /etc/edge/a.yml:/etc/inner/a.yml:ro -p 8080:80 --publish=[::]:81:80 x";
    const container = { ...facts, program: "/usr/bin/docker", isContainer: true };
    assert.deepEqual(findConfig(container, line.split(" "), root), ["/etc/edge/a.yml"]);
    assert.deepEqual(listPublished(line.split(" ")), [8080, 81]);
  });

  async function pagesOf(listening: Server): Promise<readonly string[]> {
    server = listening.listen(0, "127.0.0.1");
    await once(server, "listening");
    const { port } = Object(server.address());
    const file = write("/a.conf", "Host(`shop.example`) to app.internal # old.example\n");
    const { pages } = await findPages([{ ip: "0.0.0.0", port }], [file], []);
    return pages.map((url) => url.replace(`:${port}`, ""));
  }
  const byName =
    (status: number): RequestListener =>
    ({ headers }, response) =>
      /^(?:shop|old)\./.test(headers.host ?? "")
        ? response.end("page")
        : response.writeHead(status).end();

  for (const status of [404, 200]) {
    test(`the names that it has a page for, where others get an empty ${status}`, async () => {
      assert.deepEqual(await pagesOf(createServer(byName(status))), ["http://shop.example/"]);
    });
  }

  test("a site beside a default one, by its other text", async () => {
    const both = createServer(({ headers }, response) =>
      response.end(headers.host?.startsWith("shop.") ? "shop" : "welcome"),
    );
    assert.deepEqual(await pagesOf(both), ["http://shop.example/", "http://127.0.0.1/"]);
  });

  test("one page without a name, if all names get the same", async () => {
    const same = createServer((_request, response) => response.end("page"));
    assert.deepEqual(await pagesOf(same), ["http://127.0.0.1/"]);
  });

  test("no page at a port of another protocol", async () => {
    assert.deepEqual(
      await pagesOf(createTcpServer((socket) => socket.resume().end("220 hi\n"))),
      [],
    );
  });
});
