/**
 * The six pages of the guide, typed in order on two Debian hosts. Each step is one page. Around its
 * commands, a step arranges only what the page says that the reader has, or has met.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { monotonicMs } from "../../../lab/clock.ts";
import { CLIENT_ADDRESS, receiversCommand } from "../../../lab/pair/alert-receivers.ts";
import { startCommand } from "../../../lab/run-command.ts";
import { write } from "../init/balancers.ts";
import { untilReady } from "../init/two-hosts.ts";
import { packagesIn, type Step } from "../installed.ts";
import { complain, isOnly } from "../judge.ts";
import type { Machine } from "../machine.ts";
import { LIMIT_MS, type Pair, until } from "../pair.ts";
import { DocumentRun } from "./document-run.ts";
import { GUIDE, GUIDE_STAND_INS, sectionsOf } from "./stand-ins.ts";

/** Types the commands of the step's page. */
type TypePage = () => Promise<void>;
/** Does what surrounds a page, and returns complaints of its own. */
type Around = (pair: Pair, typePage: TypePage) => Promise<readonly string[]>;

const SMTP_PORT = 25;
const KEYS = "/etc/ssl/shop";
/** The lab's own files for servers, and its names for the hosts, are not Debian's. */
const NEW_HOST = `rm -r /etc/httpd /etc/nginx /etc/haproxy
  printf '127.0.0.1 localhost\\n127.0.1.1 %s\\n' "$(hostname)" >/etc/hosts
  echo '${CLIENT_ADDRESS} mail.example.com' >>/etc/hosts
  systemctl enable --now apache2`;
const SITE = `<VirtualHost *:443>
  ServerName www.example.com
  DocumentRoot /var/www/html
  SSLEngine on
  SSLCertificateFile ${KEYS}/site.pem
  SSLCertificateKeyFile ${KEYS}/site.key
</VirtualHost>
`;
const SINGLE_SERVER = `${makeCertificate(KEYS)}
  echo '<h1>Shop</h1>' >/var/www/html/index.html
  a2enmod -q ssl
  a2ensite -q www
  systemctl restart apache2`;
const SERIAL = "openssl x509 -noout -serial";

/** The steps for the packages of a folder, which the machines see as /packages. */
export function guideSteps(folder: string): readonly Step[] {
  const [present, next] = packagesIn(folder, "/packages");
  if (present === undefined || next === undefined) throw new Error(`${folder}: packages expected`);
  // The pages name one file. Before the upgrade, the next release takes that name.
  const offer = (pair: Pair, path: string) =>
    onBoth(pair, `cp ${path} /root/${basename(present.path)}`);
  const arounds: Readonly<Record<string, Around>> = {
    "2-make-a-pair": async (pair, typePage) => {
      await offer(pair, present.path);
      return withSingleServer(pair, typePage);
    },
    "3-status-and-alerts": withMailServer,
    "4-change-the-site": withNewCertificate,
    "5-patch-and-back-up": async (pair, typePage) => {
      await offer(pair, next.path);
      await typePage();
      return complainOfBoth(pair, "lbctl --version", next.release);
    },
    "6-when-it-fails": afterPowerCut,
  };
  return GUIDE.filter((path) => sectionsOf(path).length > 0).map((path) => {
    const name = basename(path, ".md");
    const around = arounds[name];
    if (around === undefined) throw new Error(`${path}: no step types its commands`);
    return {
      name,
      promise: "every command works as printed",
      run: async (pair) => {
        const at = monotonicMs();
        const run = new DocumentRun(pair, GUIDE_STAND_INS);
        const own = await around(pair, async () => {
          for (const section of sectionsOf(path)) await run.section(section);
        });
        const complaints = [...run.complaints, ...own];
        return { figures: pair.recorder.figures(at), notes: [run.summary()], complaints };
      },
    };
  });
}

async function withSingleServer(pair: Pair, typePage: TypePage): Promise<readonly string[]> {
  const [ip1] = pair.machines;
  await onBoth(pair, NEW_HOST);
  await write(ip1, "/etc/apache2/sites-available/www.conf", SITE);
  await ip1.must(["sh", "-ec", SINGLE_SERVER]);
  await typePage();
  return complainOfBoth(pair, "cat /var/www/html/index.html", "Shop");
}

/** The mail server is a mock. */
async function withMailServer(_: Pair, typePage: TypePage): Promise<readonly string[]> {
  const cwd = mkdtempSync(join(tmpdir(), "lb-guide-"));
  // It runs until the drill ends, because alerts that fail would be a warning on the later pages.
  startCommand(receiversCommand(SMTP_PORT), { cwd, stdio: "ignore" });
  process.once("exit", () => rmSync(cwd, { recursive: true, force: true }));
  await typePage();
  return [];
}

async function withNewCertificate(pair: Pair, typePage: TypePage): Promise<readonly string[]> {
  const [ip1] = pair.machines;
  await ip1.must(["sh", "-ec", makeCertificate("/root/new")]);
  const serial = await ip1.must(["sh", "-c", `${SERIAL} </root/new/site.pem`]);
  await typePage();
  const presented = `openssl s_client -connect 127.0.0.1:443 </dev/null 2>/dev/null | ${SERIAL}`;
  const undone = "test -e /etc/apache2/conf-enabled/shop.conf || echo undone";
  return [
    ...(await complainOfBoth(pair, presented, serial)),
    ...(await complainOfBoth(pair, "cat /var/www/html/news.html", "News")),
    ...(await complainOfBoth(pair, undone, "undone")),
  ];
}

/** The page begins after ip2 has lost its power, and has booted again. */
async function afterPowerCut(pair: Pair, typePage: TypePage): Promise<readonly string[]> {
  const [ip1, ip2] = pair.machines;
  await untilReady({ both: pair.machines });
  const before = ip2.initPid ?? 0;
  ip2.crash();
  await ip2.untilGone(before);
  await until("ip1 has taken over", LIMIT_MS, () => isOnly(pair.recorder.ownersNow(), ip1));
  await ip2.boot();
  await ip2.run(["systemctl", "is-system-running", "--wait"]);
  await typePage();
  return [];
}

function makeCertificate(folder: string): string {
  return `mkdir -p ${folder}
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 \\
    -subj /CN=www.example.com -addext subjectAltName=DNS:www.example.com \\
    -keyout ${folder}/site.key -out ${folder}/site.pem`;
}

async function onBoth({ machines }: Pair, script: string): Promise<void> {
  await Promise.all(machines.map((machine) => machine.must(["sh", "-ec", script])));
}

/** Complains of each host on which the line does not print the text. */
async function complainOfBoth({ machines }: Pair, line: string, text: string) {
  const check = async (machine: Machine) => {
    const { stdout } = await machine.run(["sh", "-c", line]);
    return complain(!stdout.includes(text), `${machine.name}: "${text}" expected of: ${line}`);
  };
  return (await Promise.all(machines.map(check))).flat();
}
