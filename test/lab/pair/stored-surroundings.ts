/** The stored site of 0.8.0 and later, with its backend, witness and receivers of alerts. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { KEPT } from "../../quick/released/stored-state.ts";
import { type Host, VIRTUAL_IP } from "../index.ts";
import { Etcd } from "./etcd.ts";
import { must, type Pair, stopBoth, untilStatus } from "./pair.ts";
import { installStoredSite, startOnFirst, startPhp } from "./stored-site.ts";

/** A GET request returns all that was posted to it, one line each. */
export const WEBHOOK = "http://192.168.33.1:8081/";
export const NEWS = "/srv/blog/news.html";
export const [COMMENTS, VISITS] = ["/srv/blog/comments.db", "/srv/counter/visits.db"];
/** Removes the site and the cluster from a host. */
export const EMPTY_HOST =
  "rm -rf /srv/* /etc/nginx/* /etc/lb-cluster/* /var/lib/lb-cluster/* /etc/ssl/blog";
const COUNT_ROWS = `import sqlite3, sys
db = sqlite3.connect(f"file:{sys.argv[1]}?mode=ro", uri=True)
(table,), = db.execute("select name from sqlite_master where type = 'table'")
print(*db.execute(f"select count(*) from {table}").fetchone())`;
const WITNESS = { address: "192.168.33.30", name: "witness.test" };
const RESTORED = ["/etc/nginx/nginx.conf", "/etc/nginx/htpasswd", "/srv/docs/index.html"];
/**
 * Mocks of a webhook, of a mail server, and of a proxy that demands the stored password and answers
 * for its own webhook.
 */
const RECEIVERS = String.raw`const login = "Basic " + btoa("lab:lab"), posted = [];
  http.createServer(async (request, answer) => {
    if (request.method === "GET") return answer.end(posted.join("\n"));
    posted.push(Buffer.concat(await request.toArray()).toString().trim());
    answer.end();
  }).listen(8081);
  net.createServer((socket) => {
    let isText = false;
    socket.write("220 mock\r\n");
    readline.createInterface(socket).on("error", () => {}).on("line", (line) => {
      if (isText && line !== ".") return;
      isText = line === "DATA";
      socket.write(isText ? "354 go on\r\n" : "250 ok\r\n");
    });
  }).listen(25);
  http.createServer(({ url, headers }, answer) => {
    const isRight = url.includes("//chat.test") && headers["proxy-authorization"] === login;
    answer.writeHead(isRight ? 200 : 407).end();
  }).listen(3128)`;

export class StoredSurroundings {
  readonly #children: ChildProcess[] = [];
  #etcd: Etcd | undefined;

  /** Installs the state of the release, starts all that it expects, and then both agents. */
  async open(pair: Pair, release: string): Promise<void> {
    const { client } = pair.lab;
    this.#children.push(await installStoredSite(pair, release), ...(await startPhp(pair)));
    this.#children.push(client.spawn(process.execPath, ["-e", RECEIVERS]));
    await must(pair.first, "until curl -s http://192.168.33.1:3128/; do sleep 0.1; done");
    await client.run("ip", ["address", "add", `${WITNESS.address}/24`, "dev", "eth0"]);
    this.#etcd = new Etcd(pair.lab, WITNESS);
    await this.#etcd.open();
    for (const host of pair.lab.hosts) await this.#etcd.introduce(host);
    await startOnFirst(pair);
  }

  /** Asserts that the site serves and has this many revisions, and that the witness answers. */
  async expectWorking(pair: Pair, revisions: number): Promise<void> {
    const ask = ["-s", "-H", "Host: shop.test", `http://${VIRTUAL_IP}/downloads/manual.txt`];
    assert.equal((await pair.lab.client.run("curl", ask)).stdout, "manual\n");
    const listed = await must(pair.first, "lbctl resource revisions webserver");
    assert.equal(listed.match(/^ *\d+ {2}/gm)?.length, revisions);
    for (const host of pair.lab.hosts) {
      await untilStatus(host, "it answers", ({ quorum }) => quorum.device?.state === "answers");
    }
  }

  async close(): Promise<void> {
    for (const child of this.#children) child.kill();
    await this.#etcd?.stop();
  }
}

/** Empties the second host, restores the release's backup there, and checks files and ACLs. */
export async function restoreOnEmptyHost(pair: Pair, release: string): Promise<void> {
  const stored = RESTORED.map((path) => pair.first.readFile(path) ?? assert.fail(path));
  await stopBoth(pair);
  const restore = `lbctl config restore ${KEPT}/${release}/backup.json --yes`;
  await must(pair.second, `${EMPTY_HOST}; ${restore}`);
  assert.deepEqual(
    RESTORED.map((path) => pair.second.readFile(path)),
    stored,
  );
  await expectAcls(pair.second);
}

/** Asserts that the files of the site have their stored ACLs. */
export async function expectAcls(host: Host): Promise<void> {
  assert.match(await must(host, "getfacl -p /etc/nginx/htpasswd"), /^user:backup:r/m);
  assert.match(await must(host, "getfacl -p /srv/docs"), /^default:user:backup:r-x/m);
}

/** The rows of the only table in an SQLite file. */
export async function countRows(host: Host, database: string): Promise<number> {
  return Number(await must(host, `python3 - ${database}`, COUNT_ROWS));
}
