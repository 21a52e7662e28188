// A host that has booted during a cut does not know its peer's hardware address when the cut ends.

import { suite, teardown, test } from "mocha";
import { formPair, must, openPair, type Pair, untilQuiet, untilTrue } from "./pair.ts";

const FAMILIES = [
  { family: "ipv4", firstIp: "192.168.33.18", secondIp: "192.168.33.19" },
  { family: "ipv6", firstIp: "fd33::18", secondIp: "fd33::19" },
];

suite("pair: neighbour entries", function () {
  this.timeout(300_000);
  let pair: Pair;
  teardown(() => pair?.lab.close());

  for (const { family, firstIp, secondIp } of FAMILIES) {
    test(`the first token is answered before the kernel's retry: ${family}`, async () => {
      pair = await openPair();
      const { lab, first, second } = pair;
      await formPair(pair, `ip1 addr=${firstIp} ip2 addr=${secondIp}`);
      await second.crash();
      const heal = await lab.strike({ cutHosts: true });
      await second.boot();
      // Neither kernel asks again by itself, so the test needs no time limit.
      await must(
        first,
        `ip neigh replace ${secondIp} lladdr ${second.macs[0]} dev eth0 nud permanent`,
      );
      await must(second, `echo 3600000 >/proc/sys/net/${family}/neigh/eth0/retrans_time_ms`);
      await must(second, "lbctl cluster start");
      await untilTrue("its request is unanswered", async () =>
        /INCOMPLETE/.test(await must(second, `ip neigh show to ${firstIp}`)),
      );
      await heal();
      await untilQuiet(pair);
    });
  }
});
