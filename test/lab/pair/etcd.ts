import { once } from "node:events";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Host, killGroup, type Lab } from "../index.ts";
import { must, untilTrue } from "./pair.ts";

/** The client's first address: the store is on its side of the network. */
const ADDRESS = "192.168.33.1";
const KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];

/** Where the hosts have the certificate of the authority that signs the store's. */
export const CA_FILE = "/etc/lb-cluster/witness-ca.pem";
/** What `quorum device add` is given. */
export const DEVICE = `model etcd host=https://${ADDRESS} cafile=${CA_FILE}`;

/** A host reaches the store no more, and everything else as before. */
export const LOSE_ETCD =
  "table inet witness {\nchain out {\ntype filter hook output priority 0;\n" +
  "tcp dport 2379 drop\n}\n}\n";
/** The host reaches it again. */
export const FIND_ETCD = "nft delete table inet witness";

/** A folder for its files, and the network in which it runs. */
interface EtcdRoom {
  readonly folder: string;
  readonly client: Pick<Lab["client"], "run" | "spawn">;
}

/** Where it listens, and the DNS name that its certificate has besides that address. */
interface EtcdNames {
  readonly address: string;
  readonly name?: string;
}

/** A real etcd, whose process and data a test may take away. */
export class Etcd {
  readonly #lab: EtcdRoom;
  readonly #folder: string;
  readonly #names: EtcdNames;
  #process: ReturnType<Lab["client"]["spawn"]> | null = null;

  constructor(lab: EtcdRoom, names: EtcdNames = { address: ADDRESS }) {
    this.#names = names;
    this.#lab = lab;
    this.#folder = join(lab.folder, "etcd");
  }

  /** Makes its certificate, gives both hosts that of the authority, and starts it. */
  async open(): Promise<void> {
    mkdirSync(this.#folder, { recursive: true });
    const { address, name } = this.#names;
    const names = `IP:${address}${name === undefined ? "" : `,DNS:${name}`}`;
    writeFileSync(join(this.#folder, "names"), `subjectAltName=${names}\n`);
    await this.#openssl(
      "req",
      "-x509",
      ...KEY,
      ...this.#own("ca.key", "ca.pem"),
      "-subj",
      "/CN=ca",
    );
    await this.#openssl("req", ...KEY, ...this.#own("etcd.key", "etcd.csr"), "-subj", "/CN=etcd");
    const signed = ["x509", "-req", "-in", "etcd.csr", "-CA", "ca.pem", "-CAkey", "ca.key"];
    await this.#openssl(...signed, "-CAcreateserial", "-extfile", "names", "-out", "etcd.pem");
    await this.start();
  }

  /** Gives a host the authority's certificate. */
  async introduce(host: Host): Promise<void> {
    await must(host, `mkdir -p /etc/lb-cluster && cat >${CA_FILE}`, this.readAuthority());
  }

  /** The certificate of the authority. */
  readAuthority(): string {
    return readFileSync(join(this.#folder, "ca.pem"), "utf8");
  }

  /** Starts it with the data that it has, and waits until it answers. */
  async start(): Promise<void> {
    const url = `https://${this.#names.address}:2379`;
    const args = [
      "--data-dir",
      "data",
      "--listen-client-urls",
      url,
      "--advertise-client-urls",
      url,
    ];
    const tls = ["--cert-file", "etcd.pem", "--key-file", "etcd.key", "--logger", "zap"];
    const options = { cwd: this.#folder, stdio: "ignore" } as const;
    this.#process = this.#lab.client.spawn("etcd", [...args, ...tls], options);
    const ask = ["-sf", "--cacert", join(this.#folder, "ca.pem"), `${url}/health`];
    await untilTrue("etcd answers", async () => {
      const { status, stdout } = await this.#lab.client.run("curl", ask);
      return status === 0 && stdout.includes("true");
    });
  }

  /** Kills it. */
  async stop(): Promise<void> {
    const child = this.#process;
    this.#process = null;
    if (child === null || child.exitCode !== null) return;
    const hasEnded = once(child, "exit");
    killGroup(child);
    await hasEnded;
  }

  /** Its disk is a new one. */
  forget(): void {
    rmSync(join(this.#folder, "data"), { recursive: true, force: true });
  }

  #own(key: string, out: string): readonly string[] {
    return ["-keyout", key, "-out", out];
  }

  async #openssl(...args: readonly string[]): Promise<void> {
    const { status, stderr } = await this.#lab.client.run("openssl", args, { cwd: this.#folder });
    if (status !== 0) throw new Error(`openssl: ${stderr}`);
  }
}
