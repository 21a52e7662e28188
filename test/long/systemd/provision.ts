import { readFileSync } from "node:fs";
import { RELEASE } from "../../../agent/core/model/index.ts";
import { monotonicMs } from "../../lab/clock.ts";
import { endChild } from "../../lab/run-command.ts";
import { startBackend } from "./init/balancers.ts";
import { adopt } from "./init/init-cases.ts";
import { INIT } from "./init/two-hosts.ts";
import { complain } from "./judge.ts";
import type { Machine } from "./machine.ts";
import type { Outcome } from "./outcome.ts";
import type { Pair } from "./pair.ts";

const SCRIPT = "packaging/vagrant/provision.sh";
/** The Vagrantfile reads this list too. */
const PACKAGE_LIST = "packaging/vagrant/packages";
/** What the script has to have made; each line is a command that succeeds then. */
const MADE = [
  `lbctl --version | grep -F ${RELEASE}`,
  "! dpkg --status lb-cluster-cockpit && ! dpkg --status lb-cluster-pacemaker-tools",
  '[ -z "$(dpkg --audit)" ]',
  'test "$(cat /var/www/html/index.html)" = "$(hostname)"',
  "! systemctl is-active --quiet lb-agent && ! systemctl is-enabled --quiet lb-agent",
  "grep -qx RuntimeWatchdogSec=30 /etc/systemd/system.conf.d/lb-watchdog.conf",
];

/** Provisions both hosts, which have no network, as Vagrant does. Twice: it may be run again. */
export async function provisionBoth(pair: Pair): Promise<Outcome> {
  const at = monotonicMs();
  const found = await Promise.all(pair.machines.map((machine) => provision(machine)));
  return {
    figures: pair.recorder.figures(at),
    notes: found.map(({ said }) => said),
    complaints: found.flatMap(({ complaints }) => complaints),
  };
}

/** The README's two commands, on hosts that the script has made and that serve already. */
export async function useQuickStart({ machines, recorder, say }: Pair): Promise<Outcome> {
  const [ip1, ip2] = machines;
  const hosts = { ip1, ip2, both: machines, isEl: false, say };
  const printed = (file: string) =>
    readFileSync(file, "utf8").match(/lbctl (?:init \d[^'\n]*|join -)/g);
  const typed = String([INIT.replace(" --yes", ""), "lbctl join -"]);
  const others = ["README.md", "Vagrantfile"].filter((file) => String(printed(file)) !== typed);
  // Neither host needs to know the other's name.
  const forget = "cp /etc/hosts /root/hosts; sed -i /192.168.33/d /etc/hosts";
  await Promise.all(machines.map((machine) => machine.must(["sh", "-c", forget])));
  const backend = startBackend();
  // It has a client of its own.
  const note = await recorder.unjudged(() => adopt(hosts, "httpd"));
  await endChild(backend);
  const restore = "cp /root/hosts /etc/hosts; systemctl disable --now apache2";
  await Promise.all(machines.map((machine) => machine.must(["sh", "-c", restore])));
  return {
    figures: recorder.figures(monotonicMs()),
    notes: [note],
    complaints: others.map((file) => `${file} prints other commands`),
  };
}

/** The command that copies the listed packages from all that `npm run package` has made. */
function putPackages(): string {
  const patterns = readFileSync(PACKAGE_LIST, "utf8")
    .split("\n")
    .filter((line) => !line.startsWith("#"))
    .map((line) => line.replace("VERSION", RELEASE));
  const copy = '[ ! -e "$file" ] || cp "$file" /tmp/';
  return `cd /packages && for file in ${patterns.join(" ")}; do ${copy}; done`;
}

async function provision(
  machine: Machine,
): Promise<{ readonly said: string; readonly complaints: readonly string[] }> {
  await machine.must(["sh", "-c", putPackages()]);
  await machine.must(["sh", "-c", "cat >/tmp/provision.sh"], {
    input: readFileSync(SCRIPT, "utf8"),
  });
  let said = "";
  for (let again = 0; again < 2; again++) {
    const { status, stdout, stderr } = await machine.run(["bash", "-x", "/tmp/provision.sh"]);
    if (status !== 0) {
      return { said, complaints: [`${machine.name}: status ${status}: ${stderr.slice(-2000)}`] };
    }
    const lines = stderr.split("\n").filter((line) => line.startsWith("+ ")).length;
    const words = stdout.split("\n").filter((line) => line.startsWith("provision: "));
    said = `${machine.name}: ${lines} lines; ${words.join("; ")}`;
  }
  const made = await Promise.all(
    MADE.map(async (line) => {
      const { status } = await machine.run(["bash", "-c", line]);
      return complain(status !== 0, `${machine.name}: not so: ${line}`);
    }),
  );
  return { said, complaints: made.flat() };
}
