/** Runs a command with a fault at one of its steps, and then repeats it as an operator would. */
import { join } from "node:path";
import { type Host, repositoryRoot } from "../../lab/index.ts";
import { must, run, until } from "../../lab/pair/pair.ts";

const PRELOAD = join(repositoryRoot(), "test/long/interruptions/fail-at-step.cjs");
/** Before a command; the agent that it starts passes it on. */
export const LOADED = `export NODE_OPTIONS='--require ${PRELOAD}'`;
/** An undo waits for space, so somebody has to make room. */
const MAKE_ROOM = "until [ -e /run/fault-struck ]; do sleep 1; done; sleep 6; rm /run/fault-order";

export interface Fault {
  readonly kind: "kill" | "full";
  readonly host: Host;
  readonly program: "lbctl.cjs" | "lb-deploy.cjs";
  readonly step: number;
}

/** `struck`: the call that has failed; "": the command has fewer steps. */
export async function interrupt(fault: Fault, host: Host, line: string, input?: string) {
  const order = `${fault.kind} ${fault.program} ${fault.step} ${performance.now()}`;
  await must(fault.host, `rm -f /run/fault-struck; echo ${order} >/run/fault-order`);
  const helper = await must(fault.host, `(${MAKE_ROOM}) >/dev/null 2>&1 & echo $!`);
  const { status, stdout, stderr } = await run(host, `${LOADED}; ${line}`, input);
  await must(fault.host, `kill ${helper.trim()}; rm -f /run/fault-order`);
  const struck = fault.host.readFile("/run/fault-struck") ?? "";
  return { struck, status, said: stdout + stderr };
}

/** Until it exits with 0. The hosts may still be going back, which is a reason to refuse. */
export function repeat(host: Host, line: string, input?: string): Promise<string> {
  const once = async () => {
    const { status, stdout, stderr } = await run(host, `${LOADED}; ${line}`, input);
    return status === 0 ? { value: stdout + stderr, why: "" } : { why: stdout + stderr };
  };
  return until(line, once, 40_000);
}
