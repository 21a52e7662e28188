import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { errorOf, NoAccess, splitLines } from "./lbctl.ts";

suite("lbctl behind the page", () => {
  const failure = { problem: null, exit_status: 3 };

  test("a user who may not ask the agent reads what to do", () => {
    const message = '{"code":"no-access","lines":["no permission"]}\n';
    const error = errorOf({ ...failure, message });
    assert.ok(error instanceof NoAccess);
    assert.match(
      error.message,
      /^You do not have permission .* administrative access .* haclient\.$/,
    );
  });

  test("anything else that lbctl says stays as it is", () => {
    const said = "no lb-agent on this host";
    const message = JSON.stringify({ code: "", lines: [said] });
    assert.equal(errorOf({ ...failure, message }).message, said);
    assert.equal(errorOf({ ...failure, message: `${said}\n` }).message, said);
    assert.equal(errorOf({ ...failure, message: "" }).message, "lbctl ended with status 3.");
  });

  test("a host without lbctl is told apart", () => {
    const gone = { message: "not found", problem: "not-found", exit_status: null };
    assert.match(errorOf(gone).message, /install the lb-cluster package\.$/);
  });

  test("documents are complete, wherever the stream was cut", () => {
    const lines: string[] = [];
    const take = splitLines((line) => lines.push(line));
    for (const piece of ['{"a"', ':1}\n{"b":2}', '\n{"c"']) take(piece);
    assert.deepEqual(lines, ['{"a":1}', '{"b":2}']);
  });
});
