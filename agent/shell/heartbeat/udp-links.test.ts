import assert from "node:assert/strict";
import { createHook } from "node:async_hooks";
import { EventEmitter, once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { test } from "mocha";
import { openUdpLinks } from "./udp-links.ts";

/** An address for documentation, which this host does not have: no socket opens. */
const ABSENT = "203.0.113.7";

test("a link that waits for its address does not keep the timers of past tries", async () => {
  setFlagsFromString("--expose-gc");
  const timers: WeakRef<object>[] = [];
  const hook = createHook({
    init: (_id, type, _trigger, resource) => {
      if (type === "Timeout") timers.push(new WeakRef(resource));
    },
  });
  const events = new EventEmitter();
  await sleep(0); // Mocha sets its own timer first.
  hook.enable();
  const links = openUdpLinks({
    links: [{ local: ABSENT, peer: ABSENT }],
    port: 5405,
    multicastGroup: null,
    onPacket: () => {},
    onOpened: () => events.emit("waiting"),
    onWarning: () => {},
    onFatal: assert.fail,
  });
  await once(events, "waiting");
  hook.disable();
  await sleep(1500);
  runInNewContext("gc")();
  const kept = timers.filter((timer) => timer.deref() !== undefined);
  links.close();
  assert.equal(timers.length, 1);
  assert.equal(kept.length, 0);
});
