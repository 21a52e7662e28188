/** Compares the files of one server with the peer's, whenever either manifest has changed. */
import { appendFile, open, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { messageOf, type SiteDifference, type SiteReport } from "../../base/index.ts";
import { type JobPorts, LocalSite, SiteError } from "./local-site.ts";
import type { Occasion, PeerCalls, SiteCall } from "./peer-calls.ts";
import { isReverted, readInForce, readPeerMark } from "./reverted-host.ts";
import type { CompareJob, ManifestVersion } from "./site-jobs.ts";
import { MANIFESTS, PATCH_NAME, RECORDS, siteFolder } from "./site-store.ts";

/** A publication has this long to reach both hosts. */
export const GRACE_MS = 60_000;
const PART_BYTES = 96 * 1024;
/** A manifest may be replaced while it is being fetched. */
const ATTEMPTS_MAX = 3;

export interface SitePorts extends JobPorts {
  readonly calls: Pick<PeerCalls, "call">;
  readonly wallMs: () => number;
  readonly listServing: () => CompareJob["serving"];
}

/** One server's files on both hosts. */
export class ComparedSite {
  readonly #resource: string;
  readonly #ports: SitePorts;
  readonly #local: LocalSite;
  readonly #folder: string;
  /** The last comparison, and the versions that it was made of. */
  #last: { readonly own: string; readonly peer: string; readonly report: SiteReport } | null = null;
  /** The hosts that served at the last comparison. */
  #serving = "";
  /** The digest of the peer's manifest on this host's disk. */
  #fetched = "";
  /** The differences that have outlasted their grace period, or that an operator has asked for. */
  #confirmed: ReadonlySet<string> = new Set();

  constructor(resource: string, ports: SitePorts) {
    this.#resource = resource;
    this.#ports = ports;
    this.#local = new LocalSite(resource, ports);
    this.#folder = siteFolder(ports.stateFolder, resource);
  }

  /** True if the last comparison was made with this version of the peer's manifest. */
  knows(peer: ManifestVersion): boolean {
    return this.#last?.peer === keyOf(peer);
  }

  restartsInPlace(): Promise<boolean> {
    return this.#local.restartsInPlace();
  }

  /** Never rejects: a failure is part of the report. One call at a time. */
  async compare(occasion: Occasion): Promise<SiteReport> {
    const startedAtMs = this.#ports.wallMs();
    try {
      for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
        const report = await this.#compare(occasion);
        if (report === null) continue;
        const isDue = (one: SiteDifference): boolean =>
          occasion === "asked" ||
          this.#confirmed.has(idOf(one)) ||
          startedAtMs - one.sinceWallMs >= GRACE_MS ||
          one.sinceWallMs > this.#ports.wallMs(); // The clock was set back.
        this.#confirmed = new Set(report.differences.filter(isDue).map(idOf));
        return this.#withGrace(report);
      }
      throw new SiteError("they keep changing");
    } catch (error) {
      // The files in the site's folder may be the cause, so all are made again.
      [this.#local.scan, this.#fetched] = [null, ""];
      if (this.#last !== null) this.#last = { ...this.#last, own: "" };
      return this.describeUnfinished("failed", ` (${messageOf(error)})`);
    }
  }

  /** The last known differences still stand while there is no newer result. */
  describeUnfinished(reason: "failed" | "pending", detail = ""): SiteReport {
    const resource = this.#resource;
    const none = { resource, differences: [], moreCount: 0, listed: [], places: [], folder: "" };
    const uncompared = [{ name: `the files of ${resource}${detail}`, reason, count: 1 }];
    return this.#withGrace({ ...(this.#last?.report ?? none), uncompared });
  }

  async serve(call: SiteCall): Promise<ManifestVersion | string | number | null> {
    const local = this.#local;
    if (call.kind === "inForce") return readInForce(this.#ports.stateFolder, this.#resource);
    if (call.kind === "record") return local.offerRecord(call.peerId);
    if (call.kind === "part") return local.inTurn(() => this.#readPart(call));
    const known = call.occasion === "routine" ? local.scan : null;
    return versionOf(known ?? (await local.refresh(call.occasion === "asked")));
  }

  /** Null: a manifest was replaced meanwhile. */
  async #compare(given: Occasion): Promise<SiteReport | null> {
    const names = await readdir(this.#folder).catch(() => []); // The first scan makes the folder.
    const patches = names.filter((name) => PATCH_NAME.test(name));
    const own = versionOf(await this.#local.refresh(given === "asked"));
    const { digest } = own;
    const last = this.#last?.own === keyOf(own) && patches.length === 0 ? this.#last : null;
    // No difference is confirmed by an old manifest of the peer.
    const isCalm = last?.report.differences.every((one) => this.#confirmed.has(idOf(one)));
    const occasion = given === "routine" && !isCalm ? "change" : given;
    const call = { kind: "version", resource: this.#resource, own, occasion } as const;
    const peer = await this.#ports.calls.call<ManifestVersion>(call);
    const serving = this.#ports.listServing();
    if (last?.peer === keyOf(peer) && serving.join() === this.#serving) return last.report;
    const isSame = peer.digest === digest;
    if (!isSame && !(await this.#fetch(peer.digest))) return null;
    const isPeerReverted = !isSame && (await this.#fetchRevertedRecord(own, peer));
    return this.#local.inTurn(async () => {
      const { scan } = this.#local;
      if (scan === null || (isSame && scan.digest !== digest)) return null;
      const isProvisional = scan.isProvisional === true || peer.isProvisional === true;
      const report = await this.#local.compare({
        peerId: peer.hostId,
        isSame,
        isProvisional,
        patches,
        peerMark: peer.marks.at(-1) ?? 0,
        isPeerReverted,
        serving,
      });
      this.#serving = serving.join();
      this.#last = { own: keyOf(scan), peer: keyOf(peer), report };
      return report;
    });
  }

  /** Fetches the peer's common state if the peer has gone back in time, and says whether it has. */
  async #fetchRevertedRecord(own: ManifestVersion, peer: ManifestVersion): Promise<boolean> {
    const [{ calls, stateFolder }, resource, { marks }] = [this.#ports, this.#resource, peer];
    // During a deployment, one host has the new revision before the other.
    if (own.isProvisional || peer.isProvisional) return false;
    const seen = {
      mark: readPeerMark(stateFolder, resource),
      inForce: readInForce(stateFolder, resource),
    };
    const inForce = await calls.call<number>({ kind: "inForce", resource });
    if (!isReverted({ marks, inForce }, seen)) return false;
    await calls.call({ kind: "record", resource, peerId: own.hostId });
    return this.#fetchParts(RECORDS.there, { digest: "", isOfRecord: true });
  }

  async #fetch(digest: string): Promise<boolean> {
    if (digest === this.#fetched) return true;
    this.#fetched = "";
    if (await this.#fetchParts(MANIFESTS.there, { digest })) this.#fetched = digest;
    return this.#fetched === digest;
  }

  async #fetchParts(name: string, which: { digest: string; isOfRecord?: true }): Promise<boolean> {
    const path = join(this.#folder, name);
    await writeFile(path, "", { mode: 0o600 });
    for (let offset = 0; ; offset += PART_BYTES) {
      const call = { kind: "part", resource: this.#resource, offset, ...which } as const;
      const part = await this.#ports.calls.call<string | null>(call);
      if (part === null || part === "") return part === "";
      await appendFile(path, part, "base64");
    }
  }

  async #readPart(call: SiteCall & { kind: "part" }): Promise<string | null> {
    const { digest, offset, isOfRecord } = call;
    if (!isOfRecord && this.#local.scan?.digest !== digest) return null;
    const file = await open(join(this.#folder, (isOfRecord ? RECORDS : MANIFESTS).here));
    try {
      const { buffer, bytesRead } = await file.read(
        Buffer.alloc(PART_BYTES),
        0,
        PART_BYTES,
        offset,
      );
      return buffer.toString("base64", 0, bytesRead);
    } finally {
      await file.close();
    }
  }

  #withGrace(report: SiteReport): SiteReport {
    const differences = report.differences.map(
      (one): SiteDifference => (this.#confirmed.has(idOf(one)) ? one : { ...one, isNew: true }),
    );
    return { ...report, differences };
  }
}

function versionOf(version: ManifestVersion): ManifestVersion {
  const { hostId, digest, isProvisional = false, marks } = version;
  return { hostId, digest, isProvisional, marks };
}

function keyOf(version: ManifestVersion): string {
  return JSON.stringify(versionOf(version));
}

function idOf({ path, sinceWallMs }: SiteDifference): string {
  return `${sinceWallMs} ${path}`;
}
