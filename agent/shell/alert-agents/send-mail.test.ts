import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { createInterface } from "node:readline";
import { suite, teardown, test } from "mocha";
import type { NewsLetter } from "../../core/model/index.ts";
import { findMailName } from "./mail-name.ts";
import { listSenders, sendMail } from "./send-mail.ts";

const LETTER: NewsLetter = {
  cluster: "web",
  node: "ip1",
  news: [],
  joined: 0,
  to: "ops@example.com",
  options: {},
};

interface Habits {
  /** The answer to STARTTLS, which is offered if this is given. TLS itself never works. */
  readonly startTls?: string;
  /** As Postfix does, the relay objects to any other sender at `RCPT TO`. */
  readonly senders?: RegExp;
}

suite("mail to a mock relay", () => {
  let server: Server | undefined;
  teardown(() => server?.close());

  /** Sends the letter, and returns the senders of the mails that the relay has taken. */
  async function deliver({ startTls, senders = /./ }: Habits, options = {}) {
    const taken: string[] = [];
    server = createServer((socket) => {
      let [from, isText] = ["", false];
      const answer = (line: string): string => {
        if (line.startsWith("EHLO") && startTls !== undefined) return "250-mock\r\n250 STARTTLS";
        if (line === "STARTTLS") return startTls ?? "502 no";
        if (line.startsWith("RCPT") && !senders.test(from)) return "504 Sender address rejected";
        if (line === ".") taken.push(from);
        from = /^MAIL FROM:<(.*)>/.exec(line)?.[1] ?? from;
        return line === "DATA" ? "354 go on" : "250 taken";
      };
      socket.on("error", () => {}).write("220 mock\r\n");
      const lines = createInterface({ input: socket }).on("error", () => {});
      lines.on("line", (line) => {
        if (isText && line !== ".") return;
        isText = line === "DATA";
        const said = answer(line);
        socket.write(`${said}\r\n`);
        if (said.startsWith("220")) socket.once("data", () => socket.destroy());
      });
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const address = server.address();
    assert.ok(typeof address === "object" && address !== null);
    await sendMail({ ...LETTER, options: { server: `127.0.0.1:${address.port}`, ...options } });
    return taken;
  }

  /** It depends on the name of this machine. */
  const findFirstSender = async () => listSenders(LETTER, await findMailName("127.0.0.1"))[0];

  test("comes from the first sender where the relay allows that", async () => {
    assert.deepEqual(await deliver({}), [await findFirstSender()]);
  });

  test("comes from the recipient's domain where the relay knows no other", async () => {
    assert.deepEqual(await deliver({ senders: /@example\.com$/ }), ["lb-cluster@example.com"]);
  });

  test("never replaces the operator's sender", async () => {
    const sent = deliver({ senders: /@example\.com$/ }, { from: "me@ip1" });
    await assert.rejects(sent, /504 Sender address rejected/);
  });

  for (const startTls of ["454 TLS not available", "220 go on"]) {
    test(`arrives although TLS fails after "${startTls}"`, async () => {
      assert.deepEqual(await deliver({ startTls }), [await findFirstSender()]);
    });

    test(`with a password is not sent when TLS fails after "${startTls}"`, async () => {
      await assert.rejects(
        deliver({ startTls }, { user: "me", password: "secret" }),
        /TLS|SSL|ECONN/,
      );
    });
  }
});

test("the sender has the host's full name, because a later server may refuse a short one", () => {
  assert.deepEqual(listSenders(LETTER, "ip1.example.net"), [
    "lb-cluster@ip1.example.net",
    "lb-cluster@ip1",
    "lb-cluster@example.com",
  ]);
  assert.equal(listSenders(LETTER, "[192.0.2.1]").length, 2);
});

test("a login that is an address is the first sender", () => {
  const firstOf = (user: string) => listSenders({ ...LETTER, options: { user } }, "a.example")[0];
  assert.equal(firstOf("me@example.org"), "me@example.org");
  assert.equal(firstOf("me"), "lb-cluster@a.example");
});

test("a short host name is completed as `hostname -f` does it", async () => {
  const nameOf = (canonical: string) => findMailName("127.0.0.1", "ip1", async () => canonical);
  assert.equal(await nameOf("ip1.example.net"), "ip1.example.net");
  assert.equal(await nameOf("another.example.net"), "[127.0.0.1]");
});

test("a host greets a relay with its full name, or else with its address", async () => {
  assert.equal(await findMailName("127.0.0.1", "ip1.example.net"), "ip1.example.net");
  assert.equal(await findMailName("127.0.0.1", "ip1", async () => ""), "[127.0.0.1]");
  assert.equal(await findMailName("127.0.0.1", "localhost.localdomain"), "[127.0.0.1]");
});
