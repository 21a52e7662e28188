/**
 * Mistakes in the parameters that the cluster reads itself: no agent checks them, and a device with
 * such a value would fence late, or not at all.
 */
import { parseDurationMs } from "../../contract.ts";
import type { FenceAgent } from "./describe-agent.ts";

const HOST_CHECKS: ReadonlySet<string> = new Set(["static-list", "dynamic-list", "status", "none"]);

/** One message for each invalid value. "" is valid: it removes a parameter. */
export function findMistakes(
  parameters: Readonly<Record<string, string>>,
  able: FenceAgent["able"],
): readonly string[] {
  return Object.entries(parameters).flatMap(([name, value]) => {
    const expected = value === "" ? null : whatIsExpected(name, value, able);
    return expected === null ? [] : [`parameter "${name}" is "${value}": expected ${expected}`];
  });
}

function whatIsExpected(name: string, value: string, able: FenceAgent["able"]): string | null {
  if (name === "pcmk_host_check") {
    return HOST_CHECKS.has(value) ? null : [...HOST_CHECKS].join(", ");
  }
  if (name === "pcmk_host_map") return expectMap(value, () => true, "NODE:PORT");
  if (name === "pcmk_delay_base" && /[:=]/.test(value)) {
    return expectMap(value, isDuration, "NODE:DURATION");
  }
  if (/^pcmk_delay_(base|max)$/.test(name)) return isDuration(value) ? null : "a time such as 5s";
  if (/^(pcmk_[a-z]+_timeout|stonith-timeout)$/.test(name)) {
    return (parseDurationMs(value) ?? 0) > 0 ? null : "a time such as 60s";
  }
  if (!/^pcmk_[a-z]+_action$/.test(name) || able.size === 0 || able.has(value)) return null;
  return `an action of the agent: ${[...able].join(", ")}`;
}

/** Each node once, and each with a value. */
function expectMap(text: string, isRight: (value: string) => boolean, form: string): string | null {
  const entries = text.split(/[;\s]+/).filter((entry) => entry !== "");
  const pairs = entries.map((entry) => /^([^:=]+)[:=](.+)$/.exec(entry));
  const nodes = pairs.map((pair) => pair?.[1]?.toLowerCase());
  const isWhole = pairs.every((pair) => pair !== null && isRight(pair[2] ?? ""));
  if (!isWhole) return `${form}, separated by semicolons`;
  return new Set(nodes).size < nodes.length ? "each node once" : null;
}

function isDuration(text: string): boolean {
  return parseDurationMs(text) !== null;
}
