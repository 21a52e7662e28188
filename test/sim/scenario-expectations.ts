// What a scenario is there to show. People write these lines, and `UPDATE=1` leaves them alone.

import { explainUnstable } from "./judge/stability.ts";
import type { Simulation } from "./simulation.ts";

interface Expectation {
  readonly form: RegExp;
  /** What was found instead; null: it is met. `section` is the trace since the last comment. */
  readonly check: (sim: Simulation, section: readonly string[], words: string[]) => string | null;
}

const EXPECTATIONS: readonly Expectation[] = [
  {
    form: /^expect (a: .+; b: .+)$/,
    check: ({ hosts }, _, [expected]) => {
      const found = hosts
        .map(({ name, active }) => `${name}: ${[...active.keys()].sort().join(", ") || "nothing"}`)
        .join("; ");
      return found === expected ? null : `found ${found}`;
    },
  },
  {
    form: /^expect one owner of (\w+)$/,
    check: ({ hosts }, _, [id = ""]) => {
      const owners = hosts.filter(({ active, isPaused }) => active.has(id) && !isPaused).length;
      return owners === 1 ? null : `found ${owners}`;
    },
  },
  {
    form: /^expect an outage: (.+)$/,
    check: ({ availability: { causes } }, _, [cause = ""]) =>
      causes.includes(cause) ? null : `found ${causes.join("; ") || "none"}`,
  },
  {
    form: /^expect a true record of outages$/,
    check: ({ outageRecord }) => {
      outageRecord.judge();
      return null;
    },
  },
  {
    form: /^expect clients to be sent to (a|b)$/,
    check: ({ hosts, network }, _, [expected]) => {
      const found = hosts.find(({ side }) => side === network.announced.get("ip"))?.name;
      return found === expected ? null : `found ${found ?? "nobody"}`;
    },
  },
  {
    form: /^expect (a|b|nobody) to drain$/,
    check: ({ hosts }, _, [expected]) => {
      const names = hosts.filter(({ drains }) => drains.draining.size > 0).map(({ name }) => name);
      const found = names.join() || "nobody";
      return found === expected ? null : `found ${found}`;
    },
  },
  {
    form: /^expect a stable cluster with (.+)$/,
    check: (sim, _, [ids = ""]) => explainUnstable(sim, ids.split(", ")),
  },
  {
    form: /^expect nothing to start or stop$/,
    check: (_, section) => section.find((line) => / [ab] [+-] /.test(line)) ?? null,
  },
  {
    form: /^expect line (.+)$/,
    check: (_, section, [words = ""]) =>
      section.some((line) => line.includes(words)) ? null : "there is none",
  },
  {
    form: /^expect no line (.+)$/,
    check: (_, section, [words = ""]) => section.find((line) => line.includes(words)) ?? null,
  },
  {
    form: /^expect (?:property|attribute of (a|b)) ([\w-]+) is (\w+)$/,
    check: ({ hosts }, _, [node, name = "", expected]) => {
      const found = hosts.flatMap(({ agent }) => {
        if (agent === null) return [];
        const { properties, nodes } = agent.state().cib;
        const values = nodes.find((each) => each.name === node)?.attributes ?? properties;
        return [values[name] ?? "unset"];
      });
      const isMet = found.length > 0 && found.every((value) => value === expected);
      return isMet ? null : `found ${found.join(" and ")}`;
    },
  },
  {
    form: /^expect no operation to wait$/,
    check: ({ hosts }) => {
      const waiting = Math.max(...hosts.map(({ agent }) => agent?.longestQueue() ?? 0));
      return waiting === 0 ? null : `${waiting} wait`;
    },
  },
];

/** What was found instead of what is expected; null: it is met. */
export function checkExpectation(
  sim: Simulation,
  section: readonly string[],
  text: string,
): string | null {
  for (const { form, check } of EXPECTATIONS) {
    const words = form.exec(text);
    if (words !== null) return check(sim, section, words.slice(1));
  }
  return "no such expectation";
}
