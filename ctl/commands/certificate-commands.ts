/** `lbctl certificate`: deploys certificates alone, lists them, and goes back to an earlier one. */

import { join } from "node:path";
import {
  type CertificateReport,
  type CertificateRequest,
  DEPLOY_SOCKET,
  type ListedCertificate,
  listCertificateServers,
} from "../../agent/core/deployment/index.ts";
import { visibleLine } from "../../base/index.ts";
import { askDeployer } from "../../proto/ask-deployer.ts";
import { badUsage, failed, refused, unreachable } from "../ctl-error.ts";
import { type Session, whoAsks } from "../session.ts";
import { type Call, isRoot } from "./call.ts";
import { type CommandSpec, FORMAT } from "./command-kit.ts";
import { listUnitServers, refuseUnit } from "./resources/unit-advice.ts";

const FINGERPRINT_DIGITS = 8;
const KEPT_SHOWN = 3;
const PLAN = ["--plan", "show the difference, and change nothing"] as const;
const FORCE = [
  "--force",
  "accept a lost name, a broken chain, a weak key or invalid dates",
] as const;

export const CERTIFICATE_COMMAND: CommandSpec = {
  name: "certificate",
  summary: "deploy, list and roll back the servers' certificates",
  options: [FORMAT],
  run: list,
  commands: [
    {
      name: "list",
      summary: "show this host's certificates: names, dates, renewal, earlier ones",
      options: [FORMAT],
      run: list,
    },
    {
      name: "deploy",
      summary: "check this host's new certificates, copy only them, and load them on both hosts",
      options: [
        PLAN,
        ["--older", "replace later certificates on purpose; stands until the next is issued"],
        FORCE,
        ["--renewed", "only those of an adopted certbot; its hook uses this"],
      ],
      progress: "Exchanging the certificates",
      run: (call) =>
        change(call, {
          cause: call.has("renewed") ? "renewal" : "command",
          allowsOlder: call.has("older"),
        }),
    },
    {
      name: "rollback NAME",
      summary: "go back to the earlier certificate of a host name or path, on both hosts",
      options: [PLAN, ["--to <fingerprint>", 'another one of "certificate list"'], FORCE],
      progress: "Exchanging the certificates",
      run: (call, [name, ...more]) => {
        if (name === undefined || more.length > 0) throw badUsage("certificate rollback NAME");
        const to = call.text("to");
        if (to !== undefined && !/^[0-9a-f]{6,64}$/.test(to))
          throw refused(`--to ${visibleLine(to)}: expected a fingerprint of "certificate list"`);
        return change(call, { cause: "command", rollback: { name, to: to ?? "" } });
      },
    },
  ],
};

type Wanted = Omit<CertificateRequest, "kind" | "resources">;

/** Sends a request to `lb-deploy`. Throws for refused input, and leaves failures to the caller. */
export async function askCertificates(
  session: Session,
  wanted: Wanted,
): Promise<CertificateReport> {
  if (session.file !== undefined) throw refused("-f: certificates need the running cluster");
  if (!isRoot()) throw unreachable("only root may deploy and list certificates: they have keys");
  const servers = listCertificateServers(await session.withAgent((agent) => agent.getCib()));
  if (servers.length === 0) {
    const [unit] = listUnitServers(await session.withAgent((agent) => agent.getStatus()));
    if (unit !== undefined) throw refuseUnit(session.terminal, unit, "certificates");
    throw refused("the cluster has no apache, nginx or haproxy resource");
  }
  const request: CertificateRequest = {
    ...wanted,
    kind: "certificates",
    ...(wanted.cause === "command" && { by: whoAsks() }),
    resources: servers.map(({ id }) => id),
  };
  const report = await askDeployer<CertificateReport>(
    join(session.paths.run, DEPLOY_SOCKET),
    request,
  );
  if (report?.kind !== "certificates") throw failed("lb-agent on this host has ended; restart it");
  if (report.refusals.length > 0) throw refused(...report.refusals.map(visibleLine));
  return report;
}

async function change(call: Call, wanted: Wanted): Promise<void> {
  const { terminal } = call;
  const { lines, warnings, failures } = await askCertificates(call, {
    ...wanted,
    isForced: call.has("force"),
    ...(call.has("plan") && { shows: "plan" }),
  });
  for (const line of lines) terminal.out(visibleLine(line));
  for (const line of warnings) terminal.err(`Warning: ${visibleLine(line)}`);
  if (failures.length > 0) throw failed(visibleLine(failures.join("; ")));
  if (lines.length === 0) terminal.out("No new certificate to deploy.");
}

async function list(call: Call): Promise<void> {
  const { listed = [], failures } = await askCertificates(call, {
    cause: "command",
    shows: "list",
  });
  if (failures.length > 0) throw failed(visibleLine(failures.join("; ")));
  const lines = listed.flatMap(renderCertificate).map(visibleLine);
  call.show({ certificates: listed }, () => lines.join("\n") || "The servers use no certificate.");
}

function renderCertificate(one: ListedCertificate): readonly string[] {
  const render = ({ fingerprint, about }: ListedCertificate["kept"][number]): string =>
    `${fingerprint.slice(0, FINGERPRINT_DIGITS)} ${about}`;
  const more = one.kept.length - KEPT_SHOWN;
  return [
    one.path,
    `  in place: ${render(one)}`,
    ...one.kept.slice(0, KEPT_SHOWN).map((each) => `  kept:     ${render(each)}`),
    ...(more > 0 ? [`  kept:     ${more} more`] : []),
    ...(one.renewal === "" ? [] : [`  renewal:  ${one.renewal}`]),
  ];
}
