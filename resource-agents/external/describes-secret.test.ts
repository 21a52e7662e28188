import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { describesSecret } from "./parse-metadata.ts";

const SECRETS = [
  "Password",
  "Password.",
  "password for the web page",
  "The password of the ftp user",
  "A password used for incoming initiator authentication.",
  "The database user's password required to login to isql.",
  "MySQL replication user password",
  "RabbitMQ default admin user password for API",
  "Login and password of the API",
  "Passphrase (at least 12 characters)",
  "Shared key, the same on both hosts",
  "Pre-shared key of the tunnel",
  "The secret\n that clients send",
  "API key",
];
const OTHERS = [
  "",
  "Password file",
  "Path of the password file",
  "Path to a file containing a secret used for authorizing access",
  "File with the password",
  "The file containing the shared secret needed to update the DNS record.",
  "Whether a password is needed",
  "Use an empty password",
  "Needs a password",
  "Empty passwords are ignored",
  "Password length",
  "Passwordless login",
  "If this parameter is yes for a service, then no password is required",
  "Key file path containing the encryption passphrase (aka key)",
  "Name of the user. The password is another parameter.",
  "SSL certificate key",
  "Name of the secret",
  "Secret name in the vault",
];

suite("what a description says of a secret", () => {
  for (const text of SECRETS) {
    test(`"${text}" is one`, () => {
      assert.ok(describesSecret([text]));
      assert.ok(describesSecret(["login", text]));
    });
  }
  for (const text of OTHERS) {
    test(`"${text}" is none`, () => {
      assert.ok(!describesSecret([text]));
    });
  }

  test("a description without end takes no time", () => {
    assert.ok(!describesSecret([`${"user's-".repeat(20_000)} ${"a ".repeat(20_000)}`]));
  });
});
