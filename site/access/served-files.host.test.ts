import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmodSync, existsSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import {
  ACCESS_EXAMPLES,
  listExampleFiles,
  listExpected,
  nameExample,
} from "../../test/support/site/access-examples.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";

const HTTPD = existsSync("/usr/sbin/httpd") ? "httpd" : "apache2";
const STARTS = { nginx: "nginx -e stderr -c", httpd: `${HTTPD} -f` };
/**
 * Arguments: the command that starts the server, and URLs. It runs in a network of its own, and
 * the server ends with the namespace of its processes.
 */
const ASK = `set -e; PATH=$PATH:/usr/sbin; ip link set lo up
ip address add 192.0.2.1 dev lo; ip address add 192.0.2.2 dev lo
$0
until ss -Hltn "sport = 80" | grep -q .; do sleep 0.01; done
for url; do
  curl --silent --interface 192.0.2.2 --noproxy '*' "http://192.0.2.1$url" | grep -cx page || true
done`;

suite("the examples of access rules, on the real servers", () => {
  let folder: SiteFolder;
  setup(() => {
    folder = new SiteFolder();
  });
  teardown(() => folder.remove());

  for (const example of ACCESS_EXAMPLES) {
    test(nameExample(example), () => {
      folder.put(listExampleFiles(example, folder.top));
      chmodSync(folder.top, 0o755);
      const expected = listExpected(example);
      const start = `${STARTS[example.server]} ${folder.at("conf/main.conf")}`;
      const words = ["sh", "-c", ASK, start, ...expected.map(({ url }) => url)];
      const options = { stdio: "pipe", encoding: "utf8" } as const;
      const counts = execFileSync("unshare", ["--net", "--pid", "--fork", ...words], options);
      assert.deepEqual(
        counts.trim().split("\n"),
        expected.map(({ verdict }) => (verdict === "open" ? "1" : "0")),
      );
    });
  }
});
