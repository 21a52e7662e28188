import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { findMistakes } from "./device-agent.ts";

const ABLE = new Set(["on", "off", "reboot", "monitor"]);

suite("parameters of fence devices that the cluster reads itself", () => {
  const right = [
    ["pcmk_host_check", "static-list"],
    ["pcmk_host_map", "ip1:4;ip2:5"],
    ["pcmk_host_map", "ip1=4 ip2=5;"],
    ["pcmk_delay_base", "5s"],
    ["pcmk_delay_base", "ip1:0;ip2:5s"],
    ["pcmk_delay_max", "10"],
    ["pcmk_off_timeout", "90s"],
    ["pcmk_reboot_action", "off"],
    ["pcmk_off_action", ""],
    ["ip", "soon"],
  ] as const;
  for (const [name, value] of right) {
    test(`${name}=${value} is accepted`, () => {
      assert.deepEqual(findMistakes({ [name]: value }, ABLE), []);
    });
  }

  const wrong = [
    ["pcmk_host_check", "static", "static-list, dynamic-list, status, none"],
    ["pcmk_host_map", "ip1", "NODE:PORT, separated by semicolons"],
    ["pcmk_host_map", "ip1:4;IP1:5", "each node once"],
    ["pcmk_delay_base", "soon", "a time such as 5s"],
    ["pcmk_delay_base", "ip1:0;ip2:soon", "NODE:DURATION, separated by semicolons"],
    ["pcmk_off_timeout", "-5", "a time such as 60s"],
    ["pcmk_reboot_action", "on", "an action that fences, such as off"],
    ["pcmk_off_action", "monitor", "an action that fences, such as off"],
    ["pcmk_off_action", "explode", "an action of the agent: on, off, reboot, monitor"],
  ] as const;
  for (const [name, value, expected] of wrong) {
    test(`${name}=${value} is refused`, () => {
      const told = `parameter "${name}" is "${value}": expected ${expected}`;
      assert.deepEqual(findMistakes({ [name]: value }, ABLE), [told]);
    });
  }
});
