/** Hosts like Enterprise Linux: dnf, its paths, NetworkManager and firewalld, no unit masked. */
import { monotonicMs } from "../../../lab/clock.ts";
import { DocumentRun } from "../documents/document-run.ts";
import { INSTALL_PAGE, STAND_INS, sectionsOf } from "../documents/stand-ins.ts";
import { tryFeatures } from "../features.ts";
import { fromCases, type Step } from "../installed.ts";
import type { Outcome } from "../outcome.ts";
import { type Pair, show } from "../pair.ts";
import { tryTyposOnEl } from "../typos.ts";
import { UNDER_LOAD } from "../under-load.ts";
import { askDoctor, meetBehindFirewalls, runFixes, tryZones } from "./doctor-steps.ts";
import { tryDrains } from "./drains.ts";
import { ON_ACTIVE, ON_BOTH, reactivate, tryQueries } from "./network-steps.ts";
import { NEW_HOST } from "./new-host.ts";
import { removeAndReturn, upgrade } from "./package-steps.ts";
import { useHabits } from "./server-steps.ts";
import { typeWitnessRecipe } from "./witness-step.ts";

/** A container has no SELinux. */
const WITHOUT_SELINUX = STAND_INS.filter(({ printed }) => printed.startsWith("setsebool"));
const REBOOT = fromCases("reboot");

/** Each step builds on the earlier ones. */
export const EL_STEPS: readonly Step[] = [
  { name: "hosts", promise: "the installation page as printed, up to section 5", run: install },
  { name: "peer", promise: "the doctor's fix opens a blocked way", run: meetBehindFirewalls },
  {
    name: "cluster",
    promise: "sections 6 to 10",
    run: (pair) => typeSections(pair, (number) => number >= 6 && number < 11),
  },
  { name: "doctor", promise: "it finds nothing that endangers the pair", run: askDoctor },
  {
    name: "features",
    promise: "a drain, held connections and the end of a split brain work",
    run: tryFeatures,
  },
  { name: "drains", promise: "a restart and a reboot wait for connections", run: tryDrains },
  { name: "habits", promise: "logrotate, a restart, an update: no failed request", run: useHabits },
  {
    ...UNDER_LOAD,
    run: async (pair) => {
      for (const machine of pair.machines)
        await show(pair, machine, "dnf install -qy nginx haproxy");
      return UNDER_LOAD.run(pair);
    },
  },
  { name: "typos", promise: "no hook delays the repair of a server", run: tryTyposOnEl },
  { name: "upgrade", promise: "no reload of the firewall, and no failed request", run: upgrade },
  { ...REBOOT, run: (pair) => REBOOT.run({ ...pair, form: "warm" }) },
  { name: "igmp", promise: "with the packaged service a switch keeps a group", run: tryQueries },
  {
    name: "nmcli",
    promise: "reactivations leave no failure",
    run: (pair) => reactivate(pair, ON_ACTIVE),
  },
  {
    name: "witness",
    promise: "its recipe works, and admits only the hosts",
    run: typeWitnessRecipe,
  },
  { name: "other-form", promise: "section 11, and no auto-recovery", run: useOtherForm },
  { name: "nmcli-other-form", promise: "the same", run: (pair) => reactivate(pair, ON_BOTH) },
  { name: "zones", promise: "the doctor says what packets find", run: tryZones },
  { name: "fixes", promise: "the doctor's fixes work, also after a reboot", run: runFixes },
  {
    name: "repositories",
    promise: "firewalld outlives a removal; dnf and apt check signatures",
    run: removeAndReturn,
  },
];

async function install(pair: Pair): Promise<Outcome> {
  await Promise.all(pair.machines.map((machine) => machine.must(["sh", "-ec", NEW_HOST])));
  return typeSections(pair, (number) => number < 6);
}

/** As in a cluster that an earlier release has made: one failure bans the address for good. */
async function useOtherForm(pair: Pair): Promise<Outcome> {
  await show(pair, pair.machines[0], "lbctl property set auto-recovery=false");
  return typeSections(pair, (number) => number === 11);
}

async function typeSections(pair: Pair, isMeant: (number: number) => boolean): Promise<Outcome> {
  const run = new DocumentRun(pair, WITHOUT_SELINUX);
  const sections = sectionsOf(INSTALL_PAGE).filter(({ title }) =>
    isMeant(Number.parseInt(title, 10)),
  );
  if (sections.length === 0) throw new Error(`${INSTALL_PAGE}: its sections have other numbers`);
  for (const section of sections) await run.section(section);
  const { complaints } = run;
  if (complaints.length > 0) throw new Error(complaints.join("; "));
  return { figures: pair.recorder.figures(monotonicMs()), notes: [run.summary()], complaints };
}
