import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { withAdvice } from "./self-test-advice.ts";

const HOST = { isDebian: false, isInstalled: () => true, hasLostModules: false };
const REFUSED = "nft: Error: Could not process rule:";

suite("advice for a failed self-test", () => {
  for (const [mechanism, problem, host, command] of [
    ["handover", `${REFUSED} Operation not permitted`, {}, undefined],
    ["tunnel", "RTNETLINK answers: Operation not permitted", {}, undefined],
    ["handover", `${REFUSED} Operation not supported`, {}, "dnf upgrade kernel"],
    ["hold", `${REFUSED} No such file or directory`, { hasLostModules: true }, "reboot"],
    ["tunnel", "Error: Unknown device type.", {}, "modprobe vxlan"],
    ["close-sockets", "the kernel lacks CONFIG_INET_DIAG_DESTROY", {}, "dnf upgrade kernel"],
    ["watch", "nft: Error: syntax error, unexpected string", {}, "dnf upgrade nftables"],
    ["hold", "nft: libnftables.so.1: No such file or directory", {}, "dnf reinstall nftables"],
    ["ping", "", { isDebian: true, isInstalled: () => false }, "apt-get install iputils-ping"],
  ] as const) {
    test(`${mechanism}, "${problem}": ${command ?? "no package helps"}`, () => {
      const { fix } = withAdvice({ mechanism, outcome: "fails", problem }, { ...HOST, ...host });
      assert.equal(fix?.split("  #")[0], command);
    });
  }

  test("no package helps a trial that has run out of time", () => {
    const late = { mechanism: "lease", outcome: "fails", problem: "late", isLate: true } as const;
    assert.equal(withAdvice(late, HOST).fix, undefined);
  });
});
