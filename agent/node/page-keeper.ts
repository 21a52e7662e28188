/**
 * Reports the pages that a comparison has found to differ, and has them compared again while they
 * cause a warning. A pair without such a warning gets no request from here.
 */
import { join } from "node:path";
import { openJsonFile } from "../../linux/json-file.ts";
import { openDifferingPages } from "../../migrations/index.ts";
import { askDeployer } from "../../proto/ask-deployer.ts";
import { type AgentState, compareNodes } from "../core/agent/index.ts";
import {
  compareRequest,
  DEPLOY_SOCKET,
  DIFFERING_PAGES,
  REVISIONS_FOLDER,
} from "../core/deployment/index.ts";
import type { DifferingPage } from "../core/model/index.ts";

/** Each comparison starts `lb-deploy` on both hosts, so the pause doubles up to this one. */
const PAUSE_MS = { first: 25_000, max: 120_000 };

interface KeeperPorts {
  readonly stateFolder: string;
  readonly runFolder: string;
}

export class PageKeeper {
  readonly #ports: KeeperPorts;
  readonly #state: () => AgentState | undefined;
  readonly #turns = new Map<string, { readonly dueAtMs: number; readonly pauseMs: number }>();

  constructor(ports: KeeperPorts, state: () => AgentState | undefined) {
    this.#ports = ports;
    this.#state = state;
  }

  /** Call it in each inspection of a server: it also starts the comparison that is due. */
  listPages(resource: string): readonly DifferingPage[] {
    const path = join(this.#ports.stateFolder, REVISIONS_FOLDER, DIFFERING_PAGES);
    // The next comparison makes a damaged record again, and reports a newer one.
    const opened = openJsonFile(path, openDifferingPages);
    const pages = opened?.kind === "opened" ? (opened.value[resource]?.pages ?? []) : [];
    if (pages.length > 0 && this.#isWarned(resource)) this.#compareIfDue(resource);
    else this.#turns.delete(resource);
    return pages.map(({ found }) => found);
  }

  #isWarned(resource: string): boolean {
    const state = this.#state();
    const { differences = [] } = (state && compareNodes(state)) ?? {};
    return differences.some(({ kind, resources }) => kind === "page" && resources[0] === resource);
  }

  #compareIfDue(resource: string): void {
    const { dueAtMs = 0, pauseMs = PAUSE_MS.first } = this.#turns.get(resource) ?? {};
    if (performance.now() < dueAtMs) return;
    const next = Math.min(2 * pauseMs, PAUSE_MS.max);
    this.#turns.set(resource, { dueAtMs: performance.now() + pauseMs, pauseMs: next });
    // Without an answer the warning stays, and an end of lb-deploy is reported as a malfunction.
    const socket = join(this.#ports.runFolder, DEPLOY_SOCKET);
    void askDeployer(socket, compareRequest(resource, "differingPages"));
  }
}
