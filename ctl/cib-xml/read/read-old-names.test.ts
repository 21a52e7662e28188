import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { Primitive } from "../../../agent/core/model/index.ts";
import {
  cibDocument,
  dummy,
  pairs,
  propertySet,
} from "../../../test/support/ctl/example-documents.ts";
import { readCibDocument } from "./read-cib-document.ts";

const SCHEMA = "pacemaker-1.2";

function read(parts: Parameters<typeof cibDocument>[0]) {
  const document = readCibDocument(cibDocument({ schema: SCHEMA, ...parts }));
  assert.ok(document.kind === "cib");
  const { cib } = document.input;
  const notes = document.notes.map(({ kind, subject, text }) => `${kind} ${subject}: ${text}`);
  return { cib, notes };
}

function readPrimitive(content: string, schema = SCHEMA) {
  const { cib, notes } = read({ resources: dummy("d", content), schema });
  const [found] = cib.resources;
  assert.ok(found?.kind === "primitive");
  return { found: found satisfies Primitive, notes };
}

const meta = (values: Readonly<Record<string, string>>): string =>
  `<meta_attributes id="m">${pairs("m", values)}</meta_attributes>`;

// What Pacemaker's own upgrade of such documents makes of them: `cibadmin --upgrade`.
suite("options that documents before pacemaker-3.0 have under other names", () => {
  for (const old of ["resource-failure-stickiness", "resource_failure_stickiness"]) {
    test(`${old}: a failure that forbids the node is a threshold of 1`, () => {
      const { found, notes } = readPrimitive(meta({ [old]: "-INFINITY" }));
      assert.deepEqual(found.meta, { "migration-threshold": "1" });
      assert.deepEqual(notes, [`changed meta_attributes m: ${old}: is migration-threshold=1`]);
    });

    test(`${old} has no counterpart for other values`, () => {
      const { found, notes } = readPrimitive(meta({ [old]: "-100" }));
      assert.deepEqual(found.meta, {});
      assert.match(notes.join(), /^dropped .*"-100": set migration-threshold$/);
    });

    test(`default-${old}: the same for all resources`, () => {
      const name = `default${old.includes("_") ? "_" : "-"}${old}`;
      const { cib, notes } = read({ options: propertySet({ [name]: "-INFINITY" }) });
      assert.deepEqual(
        [cib.resourceDefaults, cib.properties],
        [{ "migration-threshold": "1" }, {}],
      );
      assert.match(notes.join(), /is the resource default migration-threshold=1$/);
    });
  }

  test("default-migration-threshold was never gone by", () => {
    const { cib, notes } = read({ options: propertySet({ "default-migration-threshold": "1" }) });
    assert.deepEqual([cib.resourceDefaults, cib.properties], [{}, {}]);
    assert.match(notes.join(), /^dropped .*set the resource default migration-threshold$/);
  });

  test("a resource in a container of its own is disabled", () => {
    const { found } = readPrimitive(meta({ "isolation-host": "x" }));
    assert.deepEqual(found.meta, { "target-role": "Stopped" });
  });

  test("what a start requires is what its resource requires", () => {
    const start = '<op id="s" name="start" interval="0" requires="nothing"/>';
    const monitor = '<op id="o" name="monitor" interval="10s" requires="fencing"/>';
    const operations = `<operations>${monitor}${start}</operations>`;
    const { found, notes } = readPrimitive(operations);
    assert.deepEqual(found.meta, { requires: "nothing" });
    assert.deepEqual(
      found.operations.map(({ options }) => options),
      [{}, {}],
    );
    assert.deepEqual(notes, [
      "dropped op o: requires: is ignored: only a start or a promotion requires anything",
      "changed op s: requires: is a meta attribute of primitive d",
    ]);
    const said = readPrimitive(meta({ requires: "quorum" }) + operations);
    assert.deepEqual(said.found.meta, { requires: "quorum" });
  });

  test("the argument that names a node to a fence device", () => {
    const device = (value: string) =>
      read({
        resources: `<primitive id="f" class="stonith" type="fence_x"><instance_attributes id="i">
          ${pairs("i", { pcmk_arg_map: value })}</instance_attributes></primitive>`,
      }).cib.resources[0];
    const [mapped, other] = [device("port:plug"), device("other:plug")];
    assert.ok(mapped?.kind === "primitive" && other?.kind === "primitive");
    assert.deepEqual(mapped.parameters, { pcmk_host_argument: "plug" });
    assert.deepEqual(other.parameters, {});
  });

  test("later documents mean what they say", () => {
    const name = "resource-failure-stickiness";
    const { found } = readPrimitive(meta({ [name]: "-INFINITY" }), "pacemaker-3.8");
    assert.deepEqual(found.meta, { [name]: "-INFINITY" });
  });
});
