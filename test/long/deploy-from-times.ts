/**
 * The times of `deploy --from`, beside those of an edit in place and `deploy`, on a pair of httpd.
 * As root: mocha --timeout 0 test/long/deploy-from-times.ts. LB_SITES=5,50 chooses the sizes.
 */
import assert from "node:assert/strict";
import { loadavg } from "node:os";
import { test } from "mocha";
import { byRole, DEPLOY, MEMBER, openSite } from "../lab/pair/deploy-site.ts";
import { must } from "../lab/pair/pair.ts";

const SIZES = (process.env["LB_SITES"] ?? "5,50,500").split(",").map(Number);
/** Short runs vary most. */
const countRuns = (size: number): number => (size > 100 ? 3 : 7);
const FOLDER = "/var/tmp/site";
const FROM = `${DEPLOY} --from ${FOLDER} --prune`;
/** For printf, which fills in the number. */
const SITE = `<VirtualHost *:80>
  ServerName s%s.example.com
  ProxyPass /app/ http://${MEMBER}:8081/
</VirtualHost>
`;

test("the times of deployments from a folder, and in place", async () => {
  const site = await openSite("apache");
  try {
    const [host] = await byRole(site);
    const time = async (line: string, says: RegExp): Promise<number> => {
      const beganAtMs = performance.now();
      assert.match(await must(host, line, undefined, 300_000), says);
      return Math.round(performance.now() - beganAtMs);
    };
    const edited = site.tenantFile("s1");
    await must(host, `${DEPLOY}; mkdir -p ${FOLDER}${site.folder}/tenants`);
    for (const size of SIZES) {
      const file = FOLDER + site.tenantFile("s$n");
      await must(host, `for n in $(seq ${size}); do printf '${SITE}' $n >${file}; done`);
      await time(`${FROM} --force`, /in force/);
      const times: Record<string, number[]> = {};
      const note = (name: string, ms: number): void => {
        times[name] = [...(times[name] ?? []), ms];
      };
      for (let run = 0; run < countRuns(size); run++) {
        await must(host, `echo '# folder' >>${FOLDER}${edited}`);
        note("one line, --from", await time(FROM, /in force/));
        note("no change, --from", await time(FROM, /^Nothing/));
        await must(host, `echo '# in place' | tee -a ${edited} >>${FOLDER}${edited}`);
        note("one line, in place", await time(DEPLOY, /in force/));
        note("no change, in place", await time(DEPLOY, /^Nothing/));
      }
      console.log(`${size} sites, in ms, at a load of ${loadavg()[0]?.toFixed(1)}:`);
      for (const [name, all] of Object.entries(times)) {
        const median = all.toSorted((a, b) => a - b)[Math.floor(all.length / 2)];
        console.log(`  ${name}: median ${median} of ${all.join(" ")}`);
      }
    }
  } finally {
    await site.close();
  }
});
