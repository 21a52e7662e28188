/** Types the recipe for uploads, and follows the files through a failover and a return. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { VIRTUAL_IP } from "../../../lab/guide-commands.ts";
import { readDocument } from "../documents/document.ts";
import type { Machine } from "../machine.ts";
import { until } from "../pair.ts";
import type { InitCase } from "./init-cases.ts";
import { installing } from "./other-servers.ts";
import { FIRST, type Hosts, INIT, must, SECOND, secretOf, untilReady } from "./two-hosts.ts";

const RECIPE = "docs/recipes/copy-uploads.md";
const UPLOADS = "/var/www/html/uploads";
const REPLACED = "/var/lib/replaced-uploads";
/** Several intervals of the timer. */
const COPY_LIMIT_MS = 300_000;
const PREPARE = `${installing("rsync")}; install -d -o www-data -g www-data ${UPLOADS}
  mkdir -p -m 700 /root/.ssh; ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
  systemctl start ssh; systemctl enable --now apache2`;
/** What the other host has yet to fetch when this one crashes. */
const LAST_CHANGES = `cd ${UPLOADS}; chown root closed; chmod 700 closed
  printf ' and half' >>film.mp4; printf older >older.txt; touch -d 2020-01-01 film.mp4 older.txt
  rm folder; mkdir folder; printf inner >folder/inner`;
const REMOVE = `systemctl disable --now copy-uploads@${FIRST}.timer copy-uploads@${SECOND}.timer
  lbctl cluster destroy --yes; rm -rf ${UPLOADS} ${REPLACED} /var/lib/copy-uploads /root/.ssh
  rm -f /usr/local/sbin/copy-uploads /etc/systemd/system/copy-uploads@.*`;

export const COPY_UPLOADS: InitCase = {
  name: "copy-uploads",
  promise: "the recipe keeps uploads whole, closed and the same through a failover and a return",
  run: async (hosts) => {
    try {
      await followRecipe(hosts);
      return await failOverAndReturn(hosts);
    } finally {
      for (const one of hosts.both.toReversed())
        if (one.initPid !== null) await one.run(["sh", "-c", REMOVE]);
    }
  },
};

/** Writes as the application would. */
function upload(machine: Machine, name: string, input: string): Promise<string> {
  const write = ["sh", "-c", 'mkdir -p "${0%/*}" && cat >"$0"', `${UPLOADS}/${name}`];
  return machine.must(["runuser", "-u", "www-data", "--", ...write], { input });
}

/** The text that a client gets, or else the status or the failure. */
function download(name: string, host: string = VIRTUAL_IP): Promise<string> {
  const options = { signal: AbortSignal.timeout(5000), headers: { connection: "close" } };
  return fetch(`http://${host}/uploads/${name}`, options)
    .then((response) => (response.ok ? response.text() : String(response.status)))
    .catch(String);
}

function untilServed(name: string, text: string, host?: string) {
  const isServed = async () => (await download(name, host)) === text;
  return until(`${host ?? VIRTUAL_IP} serves ${name}`, COPY_LIMIT_MS, isServed);
}

async function followRecipe(hosts: Hosts): Promise<void> {
  const { ip1, ip2, both } = hosts;
  await Promise.all(both.map((one) => one.must(["sh", "-ec", PREPARE])));
  for (const [from, to, address] of [
    [ip1, ip2, SECOND],
    [ip2, ip1, FIRST],
  ] as const) {
    const input = await from.must(["cat", "/root/.ssh/id_ed25519.pub"]);
    await to.must(["sh", "-c", "cat >/root/.ssh/authorized_keys"], { input });
    await from.must(["sh", "-c", `ssh-keyscan ${address} >/root/.ssh/known_hosts`]);
  }
  const secret = secretOf(await must(hosts, ip1, `${INIT} --server httpd`));
  await must(hosts, ip2, "lbctl join -", secret);
  for (const name of ["2026/a photo.jpg", "deleted.txt", "shop.sqlite", "shop.db", "shop.db-wal"])
    await upload(ip1, name, "first");
  for (const name of ["closed/passport.pdf", "older.txt", "folder"])
    await upload(ip1, name, "first");
  await upload(ip1, "film.mp4", "half");
  await ip1.must(["ln", "-s", "/etc/hostname", `${UPLOADS}/link`]);
  for (const { commands } of readDocument(readFileSync(RECIPE, "utf8"))) {
    for (const { place, text } of commands) {
      for (const one of both.filter(({ name }) => place === name || place === "both"))
        await must(hosts, one, text);
    }
  }
  await untilServed("2026/a photo.jpg", "first", SECOND);
  await untilServed("older.txt", "first", SECOND);
  // The copy has to record that on both hosts before one of them crashes.
  const state = ["systemctl", "show", "--value", "-p", "ActiveState", `copy-uploads@${FIRST}`];
  const isOver = async () => (await ip2.must(state)).trim() === "inactive";
  await until("the copy has ended", COPY_LIMIT_MS, isOver);
}

async function failOverAndReturn(hosts: Hosts): Promise<string> {
  const { ip1, ip2, both } = hosts;
  await untilReady(hosts);
  // The last interval: no copy may run between this upload and the crash.
  const timer = `copy-uploads@${FIRST}.timer`;
  await ip2.must(["systemctl", "stop", timer, timer.replace(".timer", ".service")]);
  await upload(ip1, "last.txt", "last");
  await ip1.must(["sh", "-ec", LAST_CHANGES]);
  const pid = ip1.initPid ?? 0;
  ip1.crash();
  await ip1.untilGone(pid);
  await ip2.must(["systemctl", "start", timer]);
  await untilServed("2026/a photo.jpg", "first");
  assert.equal(await download("last.txt"), "404");
  await upload(ip2, "during.txt", "during");
  await upload(ip2, "2026/a photo.jpg", "newer");
  await ip2.must(["rm", `${UPLOADS}/deleted.txt`]);
  await ip1.boot();
  const expected = {
    ...{ "last.txt": "last", "during.txt": "during" },
    ...{ "2026/a photo.jpg": "newer", "deleted.txt": "404", "closed/passport.pdf": "403" },
    ...{ "film.mp4": "half and half", "older.txt": "older", "folder/inner": "inner" },
  };
  for (const host of [FIRST, SECOND])
    for (const [name, text] of Object.entries(expected)) await untilServed(name, text, host);
  assert.equal(
    await ip1.must(["sh", "-c", `cat ${REPLACED}/*/2026/* ${REPLACED}/*/deleted.txt`]),
    "firstfirst",
  );
  const list = `cd ${UPLOADS}; find . -mindepth 1 -printf '%p %u %m\\n' | sort`;
  const [first = "", second = ""] = await Promise.all(
    both.map((one) => one.must(["sh", "-c", list])),
  );
  const isLeftOut = (line: string): boolean => /shop\.|link/.test(line);
  assert.equal(first.split("\n").filter(isLeftOut).length, 4);
  assert.deepEqual(
    second.split("\n"),
    first.split("\n").filter((line) => !isLeftOut(line)),
  );
  await untilReady(hosts);
  return "both hosts serve all uploads, and the replaced and deleted ones are kept";
}
