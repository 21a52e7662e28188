import assert from "node:assert/strict";
import { test } from "mocha";
import { withoutLogin } from "./post-webhook.ts";

test("user and password of a webhook's address are sent in a header", () => {
  const { address, login } = withoutLogin("https://me:p%40ss@example.com/a?b=c");
  assert.equal(address.href, "https://example.com/a?b=c");
  assert.deepEqual(login, { Authorization: `Basic ${btoa("me:p@ss")}` });
  assert.deepEqual(withoutLogin("https://example.com/").login, {});
});

test("a percent sign that begins no escape is part of the password", () => {
  const { login } = withoutLogin("https://me:100%sure@example.com/");
  assert.deepEqual(login, { Authorization: `Basic ${btoa("me:100%sure")}` });
});
