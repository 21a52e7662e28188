import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { findOwnLine, findUnmet, type Wanted } from "./objections.ts";

suite("lines of one host", () => {
  const hosts = {
    node: "west",
    own: ["west", "10.7.0.11", "10.9.9.9"],
    other: ["east", "10.7.0.12", "10.9.9.9"],
  };
  const both = "bind 10.7.0.11:80\nbind 10.7.0.12:80";
  // The file on west, the new one from east, and the line that stops the deployment.
  for (const [old, next, detail] of [
    ["  bind 10.7.0.11:61313", "  bind 10.7.0.12:61313", "bind 10.7.0.12:61313"],
    ["", "server { listen 10.7.0.12:80; }", "listen 10.7.0.12:80"],
    ["Listen 10.7.0.11:8009", "", "Listen 10.7.0.11:8009"],
    ["ServerName west.example.com", "ServerName EAST.example.com", "ServerName EAST.example.com"],
    ["", "ServerAlias east.example.com", "ServerAlias east.example.com"],
    ["Header set X-Host west", "Header set X-Host east", "Header"],
    ["", "server_name www.example east.example;", "server_name east.example"],
    ["", both, undefined],
    [both, "", undefined],
    [both, `${both}\ntimeout client 1m`, undefined],
    ["bind 10.7.0.12:80", "bind 10.7.0.12:80\ntimeout client 1m", undefined],
    ["", "server east 10.7.0.12:8080", undefined],
    [
      "",
      "bind 10.7.0.120:80\nbind 10.9.9.9:80\nserver_name eastern.example a.east.example",
      undefined,
    ],
    ["# on west", "# on east", undefined],
  ] as const) {
    test(`${JSON.stringify([old, next])}: ${detail ?? "is copied"}`, () => {
      assert.equal(findOwnLine([{ path: "/a", old, next }], hosts)?.detail, detail);
    });
  }
});

suite("what new files need", () => {
  const hosts = { leader: "east", follower: "west" };
  const FILE: Wanted = { path: "/a", name: "/a", kind: "data", isExcluded: false, isHere: true };
  // The file, whether the follower lacks it, whether the former files need it too, and the stop.
  for (const [file, isAbsent, isOld, stop] of [
    [{}, false, false, ""],
    [{}, true, false, "lacksFile west"],
    [{ kind: "content" }, true, false, "lacksFile west"],
    [{ kind: "content" }, true, true, ""],
    [{ kind: "module" }, true, false, "lacksModule west"],
    [{ isHere: false }, true, false, "noFile east"],
    [{ isHere: false }, true, true, ""],
    [{ isHere: false, kind: "content" }, true, false, ""],
    [{ isExcluded: true }, true, false, "noFile west"],
    [{ isExcluded: true }, true, true, ""],
    [{ isExcluded: true, kind: "config" }, true, false, ""],
  ] as const) {
    test(`${JSON.stringify(file)}, absent ${isAbsent}, old ${isOld}: ${stop || "goes on"}`, () => {
      const lists = { absent: isAbsent ? ["/a"] : [], former: isOld ? ["/a"] : [] };
      const found = findUnmet({
        ...hosts,
        ...lists,
        undefinedNames: [],
        wanted: [{ ...FILE, ...file }],
      });
      assert.equal(found.map(({ code, node }) => `${code} ${node}`).join(), stop);
    });
  }

  test("a new root that does not exist stops a server whose pages are not compared", () => {
    const wanted = [{ ...FILE, kind: "content", isHere: false } as const];
    const codesOf = (more: object) =>
      findUnmet({ ...hosts, wanted, undefinedNames: [], absent: [], former: [], ...more }).map(
        ({ code }) => code,
      );
    assert.deepEqual(codesOf({ isUnchecked: true }), ["noFile"]);
    for (const more of [{ isUnchecked: false }, { isFirstCopy: true }, { former: ["/a"] }])
      assert.deepEqual(codesOf({ isUnchecked: true, ...more }), []);
  });

  test("a name that was undefined before stops nothing", () => {
    const names = { undefinedNames: ["backend a", "backend b"], former: ["backend a"] };
    const found = findUnmet({ ...hosts, ...names, wanted: [], absent: [] });
    assert.deepEqual(
      found.map(({ subject }) => subject),
      ["backend b"],
    );
  });
});
