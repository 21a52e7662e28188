// `kill -9` and a full disk at each step of a deployment, a rollback, a join and a destroy.
// FIRST_STEP=N leaves out the earlier steps.
import assert from "node:assert/strict";
import { setup, suite, teardown, test } from "mocha";
import { SITE_KEPT } from "../../../ctl/init/last-host.ts";
import { type Host, VIRTUAL_IP } from "../../lab/index.ts";
import { revisionsOf } from "../../lab/pair/deploy-site.ts";
import { must, openPair, type Pair, untilTrue } from "../../lab/pair/pair.ts";
import { type Fault, interrupt, LOADED, repeat } from "./interrupt.ts";

const FIRST_STEP = Number(process.env["FIRST_STEP"] ?? 1);
const INIT = `lbctl init ${VIRTUAL_IP} --peer 192.168.33.19 --server nginx --profile vm --yes`;
const DEPLOY = "lbctl resource deploy webserver --yes";
const DESTROY = "lbctl cluster destroy --yes";
const FOLDERS = "/etc/nginx /var/www/shop";
const RESTORE = "lbctl resource draft webserver --restore";
const NGINX = `pid /run/nginx.pid;
error_log /var/log/nginx-error.log;
events {}
http {
  access_log off;
  server { listen 80; root /var/www/shop; include /etc/nginx/edition.conf; }
}
`;
/** A changed, a new and a removed page, a link, and a line of the configuration. */
const edit = (name: string) => `mkdir -p /var/www/shop; cd /var/www/shop; rm -rf page-*
  echo ${name} >index.html; mkdir page-${name}; echo new ${name} >page-${name}/a
  ln -sfn page-${name} latest; echo 'add_header Edition ${name};' >/etc/nginx/edition.conf`;
const OWN_FILES = `mkdir -p /var/www/shop; cd /etc/nginx
  echo '# only here' >>nginx.conf; echo '# only here' >own.conf`;

function filesOf(host: Host, folders = FOLDERS): Promise<string> {
  const listed = "-printf '%p %y %m %u %l\\n' -type f -exec md5sum {} +";
  return must(host, `find ${folders} ${listed} | sort`);
}

/** Runs a trial for each step, until one says that its commands have no such step. */
async function atEachStep(trial: (step: number) => Promise<boolean>): Promise<void> {
  let step = FIRST_STEP;
  while (await trial(step)) step += 1;
  assert.ok(step > FIRST_STEP, "no fault has struck");
}

function report(step: number, what: string, found: Awaited<ReturnType<typeof interrupt>>): void {
  const last = found.said.trim().split("\n").at(-1);
  console.log(`      ${step} ${what}: ${found.struck || "no fault"}: ${found.status} ${last}`);
  assert.equal(typeof found.status, "number", `${what} has not ended`);
  assert.doesNotMatch(found.said, /^ {4}at /m);
}

suite("interrupted at each step", function () {
  this.timeout(0);
  let pair: Pair;
  let secret: string;
  const init = async (line: string): Promise<string> =>
    `${/^lbc2:\S+$/m.exec(await repeat(pair.first, line))}\n`;

  /** Both hosts have these files, and clients get this edition from each. */
  async function expectSite(name: string, files: string): Promise<void> {
    for (const host of pair.lab.hosts) assert.equal(await filesOf(host), files, host.name);
    for (const ip of ["192.168.33.18", "192.168.33.19", VIRTUAL_IP]) {
      await untilTrue(`${ip} serves ${name}`, async () => {
        const { stdout } = await pair.lab.client.run("curl", ["-si", `http://${ip}/latest/a`]);
        return stdout.includes(`Edition: ${name}\r`) && stdout.endsWith(`new ${name}\n`);
      });
    }
  }

  setup(async () => {
    pair = await openPair();
    await must(pair.first, `cat >/etc/nginx/nginx.conf; ${edit("first")}; nginx`, NGINX);
    await must(pair.second, `${OWN_FILES}; tar -cf /run/own.tar ${FOLDERS}`);
    secret = await init(INIT);
  });
  teardown(() => pair?.lab.close());

  for (const kind of ["kill", "full"] as const) {
    for (const role of ["first", "second"] as const) {
      test(`deploy and rollback: ${kind} on the ${role} host`, async () => {
        const { first, second } = pair;
        await must(second, `${LOADED}; lbctl join -`, secret);
        const former = await filesOf(first);
        await atEachStep(async (step) => {
          const fault: Fault = { kind, host: pair[role], program: "lb-deploy.cjs", step };
          const { inForce } = await revisionsOf(first);
          await must(first, edit(`step${step}`));
          const edited = await filesOf(first);
          const deployed = await interrupt(fault, first, DEPLOY);
          report(step, "deploy", deployed);
          if (deployed.status !== 0 && (await repeat(first, DEPLOY)).includes(RESTORE)) {
            await must(first, `${RESTORE} && ${DEPLOY}`);
          }
          await expectSite(`step${step}`, edited);
          const rollback = `lbctl resource rollback ${inForce} --yes --with-content /var/www/shop`;
          const undone = await interrupt(fault, first, rollback);
          report(step, "rollback", undone);
          if (undone.status !== 0) await repeat(first, rollback);
          await expectSite("first", former);
          return deployed.struck + undone.struck !== "";
        });
      });
    }

    for (const program of ["lbctl.cjs", "lb-deploy.cjs"] as const) {
      test(`join and destroy: ${kind} in ${program}`, async () => {
        const { first, second } = pair;
        const [site, own] = [await filesOf(first), await filesOf(second, "/etc/nginx")];
        await atEachStep(async (step) => {
          const fault: Fault = { kind, host: second, program, step };
          const joined = await interrupt(fault, second, "lbctl join -", secret);
          report(step, "join", joined);
          if (joined.status !== 0) await repeat(second, "lbctl join -", secret);
          await expectSite("first", site);
          const destroyed = await interrupt(fault, second, DESTROY);
          report(step, "destroy", destroyed);
          if (destroyed.status !== 0 && (await repeat(second, DESTROY)).includes(SITE_KEPT)) {
            // Its agent had stopped, so it could not ask whether the other host still serves.
            assert.equal(await filesOf(second), site);
            const copies = await must(second, "grep -rl 'only here' /var/lib/lb-cluster");
            assert.match(copies, /nginx\.conf$/m);
            assert.match(copies, /own\.conf$/m);
            await must(second, `pkill -x nginx; rm -r ${FOLDERS}; tar -xC / -f /run/own.tar`);
          }
          // After an interrupted join, pages stay, because they cannot be told from data.
          const left = [await filesOf(first), await filesOf(second, "/etc/nginx")];
          assert.deepEqual(left, [site, own]);
          await must(second, "rm -rf /var/www/shop/*");
          secret = await init("lbctl init --yes");
          return joined.struck + destroyed.struck !== "";
        });
      });
    }
  }
});
