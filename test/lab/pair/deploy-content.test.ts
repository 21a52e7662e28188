// Content and certificates in the life of a pair. Each test goes on from the one before.
import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, VIRTUAL_IP } from "../index.ts";
import { DEPLOY } from "./deploy-site.ts";
import { must, openPair, type Pair, refused } from "./pair.ts";

const ROLLBACK = "lbctl resource rollback webserver --yes";
const MAIN = "/etc/nginx/nginx.conf";
const WWW = "/var/www";
const NGINX = `pid /run/nginx.pid;
error_log /var/log/nginx-error.log;
events {}
http {
  access_log off;
  server { listen 80; root ${WWW}/shop; }
  server { listen 81; root ${WWW}/app/current/public; }
  server { listen 82; root ${WWW}/films; }
  server { listen 443 ssl; ssl_certificate site.pem; ssl_certificate_key site.key; return 204; }
}
`;
const renew = (days: number) => `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 \\
  -nodes -days ${days} -subj /CN=shop -keyout /etc/nginx/site.key -out /etc/nginx/site.pem 2>&1`;
const release = (name: string) => `mkdir -p ${WWW}/app/${name}/public; cd ${WWW}/app
  echo ${name} >${name}/public/index.html; ln -sfn ${name} current`;
const FILES = `mkdir -p ${WWW}/shop/uploads ${WWW}/films; cd ${WWW}; chown nobody shop/uploads
  echo one | tee shop/index.html shop/uploads/old films/index.html; truncate -s 80M films/film`;

suite("pair: content and certificates do not go backwards", function () {
  this.timeout(600_000);
  let pair: Pair;
  let ip1: Host;
  let ip2: Host;
  /** The bodies from both hosts; "" for an error. */
  const get = (page: string) =>
    Promise.all(
      [18, 19].map(async (host) => {
        const url = `http://192.168.33.${host}${page}`;
        return (await pair.lab.client.run("curl", ["-sf", url])).stdout.trim();
      }),
    );

  suiteSetup(async () => {
    pair = await openPair();
    [ip1, ip2] = [pair.first, pair.second];
    await must(ip1, `cat >${MAIN}; ${FILES}; ${release("r1")}; ${renew(30)}`, NGINX);
  });
  suiteTeardown(() => pair?.lab.close());

  test("a join copies what fits, and init has the rsync line for the rest", async () => {
    const said = await must(
      ip1,
      `lbctl init ${VIRTUAL_IP} --peer 192.168.33.19 --server nginx --profile vm --yes`,
    );
    assert.match(said, /when it joins: \/etc\/nginx,.*\/var\/www\/shop/s);
    assert.match(said, /rsync .*\/var\/www\/films/);
    await must(ip2, "lbctl join -", `${/^lbc2:\S+$/m.exec(said)}\n`);
    const pages = await Promise.all(["/uploads/old", ":81/", ":82/"].map(get));
    assert.deepEqual(pages.map(String), ["one,one", "r1,r1", "one,"]);
  });

  test("a deployment copies this host's pages, and keeps the other's and its renewal", async () => {
    await must(ip1, `${release("r2")}; ${renew(90)}; echo two >${WWW}/shop/index.html`);
    const key = ip1.readFile("/etc/nginx/site.key");
    const said = await must(
      ip2,
      `cd ${WWW}/shop; echo new | tee new uploads/new; echo '# note' >>${MAIN}; ${DEPLOY}`,
    );
    assert.match(said, /Differs between the hosts: .*uploads\/new/);
    const pages = await Promise.all(["/", "/new", "/uploads/new", ":81/"].map(get));
    assert.deepEqual(pages.map(String), ["two,one", "new,new", ",new", "r2,r1"]);
    assert.match(await must(ip2, ROLLBACK), /stay: \S*shop\/new\..* --with-content PATH\s*$/);
    assert.deepEqual(await get("/new"), ["new", "new"]);
    for (const host of [ip1, ip2]) {
      assert.deepEqual([host.readFile(MAIN), host.readFile("/etc/nginx/site.key")], [NGINX, key]);
    }
  });

  test("a deployment of content alone is rolled back, except what has changed since", async () => {
    await must(ip1, DEPLOY);
    assert.deepEqual([...(await get("/")), ...(await get(":81/"))], ["two", "two", "r2", "r2"]);
    for (const host of [ip1, ip2]) await must(host, `echo three >${WWW}/shop/index.html`);
    await must(ip2, ROLLBACK);
    assert.deepEqual([...(await get("/")), ...(await get(":81/"))], ["three", "three", "r1", "r1"]);
    assert.equal(ip1.readFile(`${WWW}/app/r2/public/index.html`), "r2\n");
  });

  test("a rollback takes pages back for their paths, or for an answer at a terminal", async () => {
    const publish = `cd ${WWW}/shop; echo 2 | tee new more; ${DEPLOY}`;
    const pages = async () => [...(await get("/new")), ...(await get("/more"))].join();
    await must(ip1, publish);
    await refused(ip1, ROLLBACK, { status: 1, says: [`${WWW}/shop/more`] });
    await must(ip1, `lbctl resource rollback --with-content ${WWW}/shop webserver --yes`);
    assert.equal(await pages(), "new,new,,");
    await must(ip1, publish);
    // Each answer is typed when its question has appeared.
    const answer = (question: string, word: string) =>
      `until grep -qs '${question}' /run/screen; do sleep 0.2; done; echo ${word}`;
    const answers = [answer("back too?", "y"), answer("Remove them?", "n"), answer("Deploy?", "y")];
    const typed = "script -qefc 'lbctl resource rollback' /run/screen";
    await must(ip1, `{ ${answers.join("; ")}; } | ${typed}`);
    assert.equal(await pages(), "new,new,2,2");
  });

  test("a deployment that fails takes its content back; the next brings what fits", async () => {
    const slip = `${release("r3")}; sed -i s/204/503/ ${MAIN}; ${DEPLOY}`;
    await refused(ip1, slip, { status: 1, says: ["503"] });
    assert.deepEqual(await get(":81/"), ["r3", "r1"]);
    const film = `truncate -s 80M ${WWW}/shop/film`;
    const said = await must(ip1, `${film}; sed -i s/503/200/ ${MAIN}; ${DEPLOY}`);
    assert.match(said, /rsync .*\/var\/www\/shop/);
    assert.deepEqual(await get(":81/"), ["r3", "r3"]);
    // With nothing else to deploy, the command is about that root.
    await refused(ip1, DEPLOY, { status: 1, says: [`${WWW}/shop`] });
    await must(ip2, film);
    await must(ip1, DEPLOY);
  });

  test("a new root is included with the deployment that needs it", async () => {
    const server = `server { listen 83; root ${WWW}/blog; }`;
    await must(ip1, `mkdir ${WWW}/blog; seq 90 | split -l1 - ${WWW}/blog/`);
    const said = await must(ip1, `sed -i '/access_log/a ${server}' ${MAIN}; ${DEPLOY}`);
    assert.match(said, /^New root.*\/blog \(90 files/m);
    assert.deepEqual(await get(":83/aa"), ["1", "1"]);
  });

  test("a backup has the pages and the certificate of today", async () => {
    await must(ip2, `rm ${WWW}/shop/film`);
    await must(ip2, `${release("r4")}; ${renew(120)}; lbctl config backup /tmp/backup`);
    const key = ip2.readFile("/etc/nginx/site.key");
    await must(ip2, `lbctl cluster stop; rm -r ${WWW}/app ${WWW}/shop /etc/nginx/site.*`);
    await must(ip2, "lbctl config restore /tmp/backup && lbctl cluster start --wait=600");
    assert.equal(ip2.readFile("/etc/nginx/site.key"), key);
    assert.deepEqual(
      [...(await get(":81/")), ...(await get("/uploads/new"))],
      ["r3", "r4", "", "new"],
    );
  });

  test("the host that has joined keeps serving the site if it leaves last", async () => {
    for (const host of [ip1, ip2]) await must(host, "lbctl cluster destroy --yes");
    assert.equal((await get(":81/"))[1], "r4");
  });
});
