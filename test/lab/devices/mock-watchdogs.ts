// What stands for the watchdogs of the hosts. In each runs `lb-watchdog`, a pipe, whose failure
// systemd answers with a reset; here the lab switches that host off. No device is touched.

import { join } from "node:path";
import type { Host } from "../host.ts";
import type { Lab } from "../lab.ts";
import { repositoryRoot } from "../repository-root.ts";
import { killGroup } from "../run-command.ts";

/** Where the pipe is on each host. */
export const MOCK_WATCHDOG = "/run/mock-watchdog/feed";

/** The mocks of both hosts. */
export interface MockWatchdogs {
  /** Hosts that were reset, in order, and when they were switched off. */
  readonly resets: { readonly host: Host; readonly at: number }[];
  /** Ends the reset of a host: it is switched on, and has a mock again. */
  boot(host: Host): Promise<void>;
  close(): Promise<void>;
}

/** Starts them; the lab must have been opened. */
export async function openMockWatchdogs(lab: Lab, timeoutS: number): Promise<MockWatchdogs> {
  const ends: (() => void)[] = [];
  let turn = Promise.resolve();
  const mocks: MockWatchdogs = {
    resets: [],
    boot: async (host) => {
      await host.boot();
      await start(host);
    },
    close: async () => {
      for (const end of ends.splice(0)) end();
      await turn;
    },
  };
  const start = async (host: Host): Promise<void> => {
    const folder = join(MOCK_WATCHDOG, "..");
    await host.run("mkdir", [folder]);
    const program = join(repositoryRoot(), "packaging/lb-watchdog");
    const pipe = host.spawn(program, [folder, String(timeoutS)], { stdio: "ignore" });
    let isClosed = false;
    ends.push(() => {
      isClosed = true;
      killGroup(pipe);
    });
    pipe.once("exit", (status) => {
      if (status === 1 && !isClosed) turn = turn.then(() => reset(host));
    });
    const isThere = `until [ -s ${folder}/timeout ]; do sleep 0.01; done`;
    await host.run("sh", ["-c", isThere]);
  };
  const reset = async (host: Host): Promise<void> => {
    if (host.isUp) mocks.resets.push({ host, at: await host.crash() });
  };
  for (const host of lab.hosts) await start(host);
  return mocks;
}
