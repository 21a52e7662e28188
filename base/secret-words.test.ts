import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { oneLine, shellWord } from "./index.ts";
import {
  hideSecrets,
  isSecretName,
  isShownValue,
  secretValues,
  shownCommands,
  shownValue,
  withoutSecret,
  withoutSecrets,
} from "./secret-words.ts";

const SECRET = [
  "password passwd test_passwd monpassword admin_password db_passwd secret client_secret",
  "passphrase api_key apikey access-key secret_key auth_token token snmp_priv_passwd",
  "smtp.pass PASSWORD community hexadecimal_kg",
].join(" ");
const OPEN = [
  "pcmk_host_map pcmk_password sslkey key key_file keyfile passwd_script",
  "check_passwd_use_empty token_timeout smb_passdb_backend auth_url private_ip_address",
  "secondary_private_ip compass bypass named_keytab_file replication_master_ssl_key login",
  "user port_hairpin ip statusurl pkg",
].join(" ");

suite("secret values", () => {
  for (const [names, expected] of [
    [SECRET, true],
    [OPEN, false],
  ] as const) {
    for (const name of names.split(" ")) {
      test(`${name} is ${expected ? "a secret" : "none"}`, () => {
        assert.equal(isSecretName(name), expected);
      });
    }
  }

  for (const [name, value, shown] of [
    ["script", "/usr/bin/curl -fu admin:WORD http://localhost/", "/usr/bin/curl (hidden)"],
    ["script", "MYSQL_PWD=WORD mysqladmin ping", "(hidden)"],
    ["script", "  check\n-pWORD", "  check\n(hidden)"],
    ["master", "/bin/tell it's WORD", "/bin/tell (hidden)"],
    ["assign_command", "cloud --key WORD", "cloud (hidden)"],
  ] as const) {
    test(`of ${name}=${JSON.stringify(value)} at most the program is shown`, () => {
      assert.deepEqual(hideSecrets({ [name]: value }), { [name]: shown });
      assert.equal(shownValue(name, shown), shown);
      assert.ok(isShownValue(shown, name));
      assert.equal(withoutSecret(`${name}=${value}`), `${name}=${shown}`);
      const typed = `lbctl resource update app ${shellWord(`${name}=${oneLine(value)}`)} fall=2`;
      assert.match(shownCommands(typed), /^[^W]*\(hidden\)' fall=2$/);
    });
  }

  test("a script without arguments is shown, and so is a description", () => {
    const values = { script: "/usr/local/bin/check", description: "stays (hidden)" };
    assert.deepEqual(hideSecrets(values), values);
    assert.equal(isShownValue(values.description, "description"), false);
  });

  const rows = [
    ["hunter2", "login root:hunter2@host failed", "login root:(hidden)@host failed"],
    ["hunter2", "hunter22 is another word", "hunter22 is another word"],
    ["hunter2.+$&", "a hunter2.+$& b", "a (hidden) b"],
    ["correct horse", "xcorrect horsex", "x(hidden)x"],
    ["two  blanks", "said in one line: two blanks", "said in one line: (hidden)"],
    ["on", "on ip1", "on ip1"],
  ] as const;
  for (const [password, text, expected] of rows) {
    test(`"${password}" in "${text}"`, () => {
      const secrets = secretValues({ password, login: "root" });
      assert.equal(withoutSecrets(text, secrets), expected);
    });
  }

  test("a secret that begins with another is hidden whole", () => {
    assert.equal(withoutSecrets("abcdefgh123", ["abcdefgh", "abcdefgh123"]), "(hidden)");
  });

  const words = [
    ["password=a b'c", "password=(hidden)"],
    ["db_passwd=x=y", "db_passwd=(hidden)"],
    ["password=", "password="],
    ["testurl=http://me:word@www.example/a?b=1", "testurl=http://(hidden)@www.example/a?b=1"],
    ["testurl=http://www.example/@a", "testurl=http://www.example/@a"],
    ["value=https://chat.example/T0/B0?token=x", "value=https://chat.example/(hidden)"],
    ["value=http://me:word@chat.example?k=x", "value=http://(hidden)@chat.example?(hidden)"],
    ["webhook_url=https://chat.example/T0", "webhook_url=https://chat.example/(hidden)"],
    ["value=https://chat.example/", "value=https://chat.example/"],
    ["standby=on", "standby=on"],
    ["ip1", "ip1"],
  ] as const;
  for (const [word, shown] of words) {
    test(`the word ${word} is shown as ${shown}`, () => {
      assert.equal(withoutSecret(word), shown);
    });
  }

  const commands = [
    ["lbctl x hexadecimal_kg=5EC2 a=1", "lbctl x hexadecimal_kg=(hidden) a=1"],
    ["lbctl x 'community=it'\\''s me' a=1", "lbctl x 'community=(hidden)' a=1"],
    ["lbctl x 'value=http://h/a?b=c' id=r", "lbctl x 'value=http://h/(hidden)' id=r"],
    [
      '{"command":"x value=http://h/a","by":"b"}',
      '{"command":"x value=http://h/(hidden)","by":"b"}',
    ],
    ["lbctl x statusurl=http://h/a token=", "lbctl x statusurl=http://h/a token="],
  ] as const;
  for (const [stored, shown] of commands) {
    test(`the stored command ${stored} is shown as ${shown}`, () => {
      assert.deepEqual([shownCommands(stored), shownCommands(shown)], [shown, shown]);
      assert.deepEqual(hideSecrets({ command: stored }), { command: shown });
    });
  }

  test("the path of a webhook is a secret, but a plain word in it stays in other texts", () => {
    const hide = (value: string, text: string) => withoutSecrets(text, secretValues({ value }));
    assert.equal(hide("http://h/T0/B0/SECRETPATH", "no /T0/B0/SECRETPATH"), "no /(hidden)");
    assert.equal(hide("http://h/hook", "hook to http://h/hook"), "hook to (hidden)");
    assert.ok(isShownValue(shownValue("value", "http://h/hook")));
  });

  test("the password of an address is a secret, and its placeholder none", () => {
    const testurl = "http://me:hunter2@www.example/";
    assert.equal(
      withoutSecrets("GET as me:hunter2", secretValues({ testurl })),
      "GET as me:(hidden)",
    );
    assert.ok(!isShownValue(testurl));
    assert.ok(isShownValue(shownValue("testurl", testurl)));
  });

  test("a value is a secret where the agent's metadata says so, whatever its name", () => {
    const described = [{ name: "login", isSecret: true }, { name: "user" }];
    assert.deepEqual(secretValues({ login: "hunter2", user: "admin" }), []);
    const secrets = secretValues({ login: "hunter2", user: "admin" }, described);
    assert.equal(withoutSecrets("admin:hunter2", secrets), "admin:(hidden)");
  });

  test("facts keep all but the secrets, at any depth", () => {
    const facts = { a: [{ values: { password: "x", ip: "1", secret: "" } }], token: 5 };
    const hidden = { a: [{ values: { password: "(hidden)", ip: "1", secret: "" } }], token: 5 };
    assert.deepEqual(hideSecrets(facts), hidden);
  });
});
