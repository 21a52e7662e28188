import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { planProbes } from "./probes.ts";

suite("the pages of a deployment", () => {
  test("leave out a listener on the other host's own address", () => {
    const listeners = ["*", "192.0.2.18"].map(
      (host) => ({ host, port: 80, speaks: "http", pages: [] }) as const,
    );
    const other = { served: { listeners, groups: [] }, needs: null, identity: ["192.0.2.18"] };
    const { pages } = planProbes([other], { ...other, served: { listeners: [], groups: [] } }, []);
    assert.equal(pages.map(({ host }) => host).join(), "*");
  });
});
