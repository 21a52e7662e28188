/** Types docs/recipes/witness.md on the pair and on a third host like Enterprise Linux. */
import { monotonicMs } from "../../../lab/clock.ts";
import { mustRun, runCommand } from "../../../lab/run-command.ts";
import { DocumentRun } from "../documents/document-run.ts";
import { type StandIn, sectionsOf } from "../documents/stand-ins.ts";
import { reboot } from "../init/two-hosts.ts";
import { complain } from "../judge.ts";
import type { Machine } from "../machine.ts";
import type { Outcome } from "../outcome.ts";
import { LIMIT_MS, type Pair, show, statusOn, until, untilReady } from "../pair.ts";
import { THIRD } from "../two-machines.ts";
import { NEW_HOST } from "./new-host.ts";

const RECIPE = "docs/recipes/witness.md";
const HEALTH = `https://${THIRD.address}:2379/health`;
/** curl's exit status when it cannot connect. */
const NO_CONNECTION = 7;

/** The hosts reach no network, and have no SSH. The etcd is the one of this machine. */
const STAND_INS: readonly StandIn[] = [
  { printed: "dnf install -y openssl tar", instead: "openssl version && tar --version | head -1" },
  {
    printed: "curl -fLO https://github.com/etcd-io/etcd/releases/*",
    instead: `/srv/etcd/etcd --version | head -1 && tar -cf ${archiveName()} -C /srv etcd`,
  },
  { printed: "scp -p *", instead: "cp -p /srv/witness/* /etc/lb-cluster/" },
];

export async function typeWitnessRecipe(pair: Pair): Promise<Outcome> {
  const third = pair.makeThird?.();
  if (third === undefined) throw new Error("there is no third machine");
  try {
    await prepare(third);
    const at = monotonicMs();
    const run = new DocumentRun({ ...pair, third }, STAND_INS);
    await typeSection(run, "An etcd on a third host");
    for (const { root } of pair.machines) {
      await mustRun(["cp", "-a", `${third.root}/root/witness`, `${root}/../root/srv/`]);
    }
    await typeSection(run, "Add it");
    const complaints = await tryStrangers(pair);
    await loseKey(pair);
    await reboot(third);
    for (const machine of pair.machines) {
      await until(`${machine.name} reaches the witness after its reboot`, LIMIT_MS, async () => {
        return (await statusOn(machine)).quorum.device?.state === "answers";
      });
    }
    await untilReady(pair);
    await show(pair, pair.machines[0], "lbctl quorum device remove --all");
    await untilReady(pair);
    return { figures: pair.recorder.figures(at), notes: [run.summary()], complaints };
  } finally {
    third.close();
  }
}

function archiveName(): string {
  const commands = sectionsOf(`${RECIPE}#An etcd on a third host`).flatMap((one) => one.commands);
  return commands.flatMap(({ text }) => /^curl .*\/(\S+)$/.exec(text)?.[1] ?? []).join();
}

async function prepare(third: Machine): Promise<void> {
  const copy = `install -D -t "$0/srv/etcd" "$(command -v etcd)"
    install /bin/true "$0/srv/etcd/etcdctl"
    install -D -t "$0/srv/openssl" /usr/bin/openssl \\
      $(ldd /usr/bin/openssl | grep -oE '/[^ ]*lib(ssl|crypto)[^ ]*')
    mkdir -p "$0/usr/bin"
    echo 'LD_LIBRARY_PATH=/srv/openssl exec /srv/openssl/openssl "$@"' >"$0/usr/bin/openssl"
    chmod +x "$0/usr/bin/openssl"
    install -D -m 644 -t "$0/usr/lib/ssl" /etc/ssl/openssl.cnf`;
  await mustRun(["sh", "-ec", copy, third.root]);
  await third.boot();
  await third.run(["systemctl", "is-system-running", "--wait"]);
  await third.must(["sh", "-ec", NEW_HOST]);
}

async function typeSection(run: DocumentRun, title: string): Promise<void> {
  const [section] = sectionsOf(`${RECIPE}#${title}`);
  if (section === undefined) throw new Error(`${RECIPE}: no section "${title}"`);
  await run.section(section);
  if (run.complaints.length > 0) throw new Error(run.complaints.join("; "));
}

/** Another machine, a process of a host without the key, and a user who looks for the key. */
async function tryStrangers({ machines: [host] }: Pair): Promise<readonly string[]> {
  const curl = ["curl", "-sfk", "--noproxy", "*", "--max-time", "30", HEALTH];
  const key = "/etc/lb-cluster/witness-client.key";
  const outside = await runCommand(curl);
  const keyless = await host.run(curl);
  await host.must([...curl, "--cert", "/etc/lb-cluster/witness-client.pem", "--key", key]);
  const mode = await host.must(["stat", "--format=%a %U", key]);
  return [
    ...complain(outside.status !== NO_CONNECTION, "the firewall admits another machine"),
    ...complain(keyless.status === 0, "etcd answers without a client certificate"),
    ...complain(mode !== "600 root", `the key has mode and owner ${mode}`),
  ];
}

/** The open connection goes on working, so only the periodic check can notice this. */
async function loseKey(pair: Pair): Promise<void> {
  const [first, second] = pair.machines;
  await show(pair, second, "mv /etc/lb-cluster/witness-client.key /root/");
  const at = monotonicMs();
  for (const machine of pair.machines) {
    await until(`${machine.name} warns of the missing key`, LIMIT_MS, async () =>
      (await statusOn(machine)).findings.some(({ code }) => code === "witness-check-failed"),
    );
  }
  pair.say(`both hosts warn after ${Math.round(monotonicMs() - at)} ms`);
  await show(pair, first, "lbctl quorum device status");
  await show(pair, second, "mv /root/witness-client.key /etc/lb-cluster/");
}
