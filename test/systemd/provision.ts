import { readFileSync } from "node:fs";
import { monotonicMs } from "../lab/clock.ts";
import { complain } from "./judge.ts";
import type { Machine } from "./machine.ts";
import type { Outcome } from "./outcome.ts";
import type { Pair } from "./pair.ts";

const SCRIPT = "packaging/vagrant/provision.sh";
/** What `npm run package` makes for these hosts: this release, and Node.js where ours is needed. */
const PUT_PACKAGES = `cp "$(ls /packages/lb-cluster_*.deb | head -n 1)" /tmp/ &&
  for file in /packages/lb-cluster-node_*.deb; do [ ! -e "$file" ] || cp "$file" /tmp/; done`;
/** What the script has to have made; each line is a command that succeeds then. */
const MADE = [
  "lbctl --version",
  'test "$(cat /var/www/html/index.html)" = "$(hostname)"',
  "! systemctl is-active --quiet lb-agent && ! systemctl is-enabled --quiet lb-agent",
  "lbctl init 192.168.33.20 --peer 192.168.33.17 --server httpd --plan",
  "grep -qx RuntimeWatchdogSec=30 /etc/systemd/system.conf.d/lb-watchdog.conf",
];

/** Runs the script of Vagrant's hosts on both of these, twice: it may be run again. */
export async function provisionBoth(pair: Pair): Promise<Outcome> {
  const at = monotonicMs();
  const found = await Promise.all(pair.machines.map((machine) => provision(machine)));
  return {
    figures: pair.recorder.figures(at),
    notes: found.map(({ said }) => said),
    complaints: found.flatMap(({ complaints }) => complaints),
  };
}

async function provision(
  machine: Machine,
): Promise<{ readonly said: string; readonly complaints: readonly string[] }> {
  await machine.must(["sh", "-c", PUT_PACKAGES]);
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
