import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { columnsOf, wrapText } from "./wrap-text.ts";

suite("text that is wrapped for a screen", () => {
  /** Each text, and the parts of it that have to stay on one line. */
  const rows: readonly (readonly [string, ...string[]])[] = [
    ["add 192.168.33.20/24 to eth0, and copy /etc/httpd/conf.d/tenant-1.conf to ip2"],
    ['the hosts differ; "lbctl drift --now" shows how', '"lbctl drift --now"'],
    ['cannot read "/srv/my site/a.html": no such file', '"/srv/my site/a.html"'],
    ["Differences: 3. To list them: lbctl drift --now", "lbctl drift --now"],
    [
      "To try: lbctl node standby ip1, then lbctl node unstandby ip1",
      "lbctl node standby ip1",
      "lbctl node unstandby ip1",
    ],
    [
      "it renews (certbot delete --cert-name a.test). Then deploy",
      "certbot delete --cert-name a.test",
    ],
    ["on ip2: sed -i 's/a. the b/c/' /etc/a.conf", "sed -i 's/a. the b/c/' /etc/a.conf"],
    ["look at: ip route; nft list ruleset", "ip route; nft list ruleset"],
    ["the user's files and the server's own keys aren't copied to the other host"],
    ["ip2: certbot is paused here, and lbctl has no way to renew what the other host renews"],
    ['it said "the backend did not answer within the time that it was given" twice'],
    ["サイト の 名前 は 長い です が 画面 に 収まる 必要 が あります"],
  ];
  for (const [text, ...whole] of rows) {
    test(text, () => {
      for (let columns = 44; columns <= 80; columns++) {
        const padded = `${"some words ".repeat(3)}come first: ${text}`;
        const lines = wrapText(padded, columns, 4);
        assert.equal(lines.map((line) => line.trim()).join(" "), padded);
        for (const line of lines) assert.ok(columnsOf(line) <= columns, line);
        for (const part of whole) assert.ok(lines.join("\n").includes(part), lines.join("\n"));
      }
    });
  }

  test("keeps a command that is longer than the screen in one line, to be copied", () => {
    const command = "lbctl resource update webserver deploy_include=/srv/www --wait";
    assert.deepEqual(wrapText(`To include it, run ${command}`, 30, 4), [
      "To include it, run",
      `    ${command}`,
    ]);
  });
});
