/** lb-agent(8), lb-cluster.yaml(5) and lb-properties(7). */

import { PROPERTIES } from "../../agent/core/configuration/index.ts";
import { exampleClusterFile, listClusterFileFields } from "./cluster-file-fields.ts";
import {
  type Edition,
  entry,
  escapeText,
  pageHead,
  section,
  seeAlso,
  termSection,
  textSection,
  verbatim,
} from "./roff.ts";

/** lb-agent(8). */
export function renderAgentDaemonPage(about: Edition): string {
  const summary = "failover manager of one node of an lb-cluster";
  return [
    ...pageHead({ name: "lb-agent", section: 8, summary, ...about }),
    ...section("SYNOPSIS", [
      ".B lb-agent",
      escapeText("[--version]"),
      ".br",
      ".B lb-agent replay",
      ".I FILE",
    ]),
    ...textSection(
      "DESCRIPTION",
      "lb-agent runs on both nodes of a cluster. It decides with the other node which of " +
        "them holds the virtual address and the server, supervises both through resource " +
        "agents, and answers lbctl. It starts lb-heartbeat, a process that does nothing but " +
        "send and receive tokens. It must run as root.",
      "Usually systemd runs it, as lb-agent.service. Stopping the unit is a planned stop: " +
        "resources move to the other node first. If the agent exits otherwise, it leaves its " +
        "servers running; after a restart it finds them by probes and carries on.",
    ),
    ...termSection("OPTIONS", {
      "--version": "Print the release and exit.",
      "replay FILE":
        "Repeat all decisions of a recording with this release, and name the first that differs. " +
        "Status 0: none does. 1: one does, or the file is cut or damaged. Needs no root.",
    }),
    ...termSection("SIGNALS", {
      "SIGTERM, SIGINT":
        "Move the resources, leave the cluster and exit. If systemd restarts it, nothing moves.",
    }),
    ...termSection('"EXIT STATUS"', {
      "0": "Left cleanly.",
      "1": "Failed; systemd starts it again.",
      "2": "The files of the cluster were refused; each line names one problem.",
      "3": "Not root, or the host cannot be used: a port is taken, another agent runs.",
    }),
    ...termSection("ENVIRONMENT", {
      "NOTIFY_SOCKET, WATCHDOG_USEC": "Set by systemd: the agent tells it that it is well.",
      "LB_CLUSTER_ETC, LB_CLUSTER_LIB, LB_CLUSTER_RUN, LB_CLUSTER_LOG":
        "Folders to use in place of those below FILES.",
    }),
    ...termSection("FILES", {
      "/etc/lb-cluster/": "cluster.yaml and the secret, authkey (mode 0400).",
      "/var/lib/lb-cluster/": "The configuration with older generations.",
      "/run/lb-cluster/": "The socket, the process id, state files of resources.",
      "/var/log/lb-cluster/agent.log":
        "One line of JSON per event. The agent rotates it at 8 MiB, and keeps four. Under " +
        "systemd the same lines are in the journal.",
      "/var/log/lb-cluster/recording-*.rec":
        "What the agent was told and decided, without passwords, for lb-agent replay.",
    }),
    ...seeAlso(["lbctl", 8], ["lb-cluster.yaml", 5], ["systemctl", 1]),
    "",
  ].join("\n");
}

/** lb-cluster.yaml(5). */
export function renderClusterFilePage(about: Edition): string {
  const summary = "nodes, addresses and timing of an lb-cluster";
  return [
    ...pageHead({ name: "lb-cluster.yaml", section: 5, summary, ...about }),
    ...section("SYNOPSIS", [".I /etc/lb-cluster/cluster.yaml"]),
    ...textSection(
      "DESCRIPTION",
      "The settings that two nodes need to talk to each other. lbctl cluster setup and lbctl " +
        "cluster join write the file; it must be identical, byte for byte, on both hosts. " +
        "lbctl cluster config update changes the timing on both. After any other edit, copy it " +
        "to the other host and restart lb-agent on both. Resources and properties are not in " +
        "this file: configure them with lbctl.",
    ),
    ...listClusterFileFields().flatMap(({ of, fields }) =>
      section(
        of === null ? "FIELDS" : `"FIELDS OF ${of.toUpperCase()}"`,
        fields.flatMap(({ name, text }) => entry(name, text)),
      ),
    ),
    ...section("EXAMPLE", verbatim(exampleClusterFile())),
    ...seeAlso(["lbctl", 8], ["lb-agent", 8]),
    "",
  ].join("\n");
}

/** The page: every property with its default. */
export function renderPropertiesPage(about: Edition): string {
  const summary = "settings of a whole lb-cluster";
  return [
    ...pageHead({ name: "lb-properties", section: 7, summary, ...about }),
    ...section("SYNOPSIS", ["\\fBlbctl property set\\fR \\fINAME\\fR=[\\fIVALUE\\fR]..."]),
    ...textSection(
      "DESCRIPTION",
      "Properties apply to both nodes and all resources. Their names, types and defaults are " +
        "those of Pacemaker. An empty value removes one, so that its default applies again.",
    ),
    ...section(
      "PROPERTIES",
      PROPERTIES.flatMap(({ name, default: value, description }) => {
        const text = `${description.charAt(0).toUpperCase()}${description.slice(1)}.`;
        return entry(name, value === "" ? text : `${text} Default: ${value}.`);
      }),
    ),
    ...seeAlso(["lbctl", 8], ["lb-cluster.yaml", 5]),
    "",
  ].join("\n");
}
