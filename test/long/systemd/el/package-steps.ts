/** Our packages in the hands of real dnf and apt, beside a running firewalld. */
import { monotonicMs } from "../../../lab/clock.ts";
import { complainOfFailures } from "../judge.ts";
import type { Outcome } from "../outcome.ts";
import { type Pair, untilAtRest, untilReady } from "../pair.ts";
import { complainOfLines } from "./el-checks.ts";

/** On the active host. A rule that exists only at runtime would not outlive a reload. */
export async function upgrade(pair: Pair): Promise<Outcome> {
  const { active } = await untilAtRest(pair);
  const at = monotonicMs();
  const agent = "systemctl show --property MainPID lb-agent";
  const complaints = await complainOfLines(pair, active, [
    "firewall-cmd --add-port=7777/tcp",
    `before=$(${agent}); dnf reinstall -y /root/lb-cluster-*.rpm && [ "$(${agent})" != $before ]`,
    "firewall-cmd --query-port=7777/tcp",
  ]);
  await untilReady(pair);
  const figures = pair.recorder.figures(at);
  return { figures, notes: [], complaints: [...complaints, ...complainOfFailures(figures)] };
}

const REPOSITORY = "/packages/repository";
const KEY = `${REPOSITORY}/lb-cluster.asc`;
const DNF_REPOSITORY = `[lb-cluster]
name=lb-cluster
baseurl=file://${REPOSITORY}/rpm
gpgcheck=1
repo_gpgcheck=1
gpgkey=file://${KEY}`;
const APT_SOURCE = `deb [signed-by=KEY] file:${REPOSITORY}/deb ./`;
const OTHER_KEY = "/usr/share/keyrings/debian-archive-keyring.gpg";
const STILL_OPEN = "firewall-cmd --reload && firewall-cmd --query-service=lb-cluster";
const NO_COPY = "test ! -e /etc/firewalld/services/lb-cluster.xml";

/** On the standby. Each manager first refuses what it has no key for. */
export async function removeAndReturn(pair: Pair): Promise<Outcome> {
  const { passive } = await untilAtRest(pair);
  const at = monotonicMs();
  const aptUpdate = (key: string) =>
    `echo '${APT_SOURCE.replace("KEY", key)}' >/etc/apt/sources.list && apt update`;
  const complaints = await complainOfLines(pair, passive, [
    "firewall-cmd --permanent --add-service=lb-cluster",
    "dnf remove -y --noautoremove lb-cluster",
    STILL_OPEN,
    "! dnf install -y --setopt=localpkg_gpgcheck=1 /root/lb-cluster-*.rpm",
    `echo '${DNF_REPOSITORY}' >/etc/yum.repos.d/lb-cluster.repo`,
    "dnf install -y lb-cluster && lbctl --version",
    NO_COPY,
    "rpm --checksig /root/lb-cluster-*.rpm | grep 'signatures OK'",
    // firewalld looks at changed files after 5 s.
    "rpm -e lb-cluster && sleep 7",
    `! { ${aptUpdate(OTHER_KEY)}; }`,
    aptUpdate(KEY),
    "apt install -y --no-install-recommends lb-cluster && lbctl --version",
    NO_COPY,
    "apt purge -y lb-cluster",
    STILL_OPEN,
  ]);
  return { figures: pair.recorder.figures(at), notes: [], complaints };
}
