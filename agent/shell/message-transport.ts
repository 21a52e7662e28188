/** The agent's own sockets for messages, beside those of the tokens: bulk never delays a token. */
import type { ClusterConfig, ClusterNode, MessagePacket } from "../core/model/index.ts";
import type { Transport } from "../ports/index.ts";
import {
  type Authkeys,
  createMessageCodec,
  type MessageCodec,
  type RefusalCause,
} from "../wire/index.ts";
import { openUdpLinks, type UdpLinks } from "./heartbeat/index.ts";

export interface TransportSettings {
  readonly config: ClusterConfig;
  readonly local: ClusterNode;
  readonly peer: ClusterNode;
  readonly authkeys: Authkeys;
  /** Incarnation of this node's heartbeat process: each life of that process has one sealer. */
  readonly incarnation: string;
  /** One authentic packet of the peer. */
  readonly onPacket: (packet: MessagePacket) => void;
  /** Hands a sealed packet to the heartbeat process, for the detour. */
  readonly relay: (link: number, sealed: Uint8Array) => void;
  /** Called once each socket is open, or waits for an address that is not there yet. */
  readonly onOpened: () => void;
  /** The port is taken by another program at the start: one clear line. */
  readonly onProblem: (line: string) => void;
  /** The same for an address that appeared later. It is retried: the node may hold addresses. */
  readonly onWarning: (line: string) => void;
}

/**
 * Opens one socket for each link, bound to the link's own address, on the port after that of the
 * tokens.
 */
export function openTransport(settings: TransportSettings): MessageTransport {
  const { config, authkeys, incarnation, local } = settings;
  const sender = { incarnation, nodeId: local.id };
  const codec = createMessageCodec({ ...authkeys, clusterName: config.clusterName }, sender);
  return new MessageTransport(settings, codec);
}

/** The transport, with its counts of refused packets. */
export class MessageTransport implements Transport {
  readonly #refused: Partial<Record<RefusalCause, number>> = {};
  readonly #settings: TransportSettings;
  readonly #codec: MessageCodec;
  readonly #links: UdpLinks;
  readonly #upLinks = new Set<number>();
  #isClosed = false;

  constructor(settings: TransportSettings, codec: MessageCodec) {
    this.#settings = settings;
    this.#codec = codec;
    const { config, local, peer } = settings;
    this.#links = openUdpLinks({
      links: local.addresses.map((own, link) => ({ local: own, peer: peer.addresses[link] ?? "" })),
      port: config.port + 1,
      multicastGroup: null,
      onPacket: (bytes) => this.#receive(bytes, {}),
      onOpened: settings.onOpened,
      onFatal: settings.onProblem,
      // The heartbeat process reports the problems of the address itself.
      onWarning: (line, code) => code === "EADDRINUSE" && settings.onWarning(line),
    });
  }

  send(packet: MessagePacket): void {
    const links = [...this.#settings.peer.addresses.keys()];
    const link = links.find((each) => this.#upLinks.has(each)) ?? links[0] ?? 0;
    if (packet.isDetour === true) {
      this.#settings.relay(link, this.#codec.seal(link, packet));
      return;
    }
    // A packet that cannot be sent is lost like one on the way: the channel sends it again.
    this.#links.send(link, this.#codec.seal(link, packet));
  }

  /** Takes a packet that came by the detour. */
  takeRelayed(sealed: Uint8Array): void {
    if (!this.#isClosed) this.#receive(sealed, { isDetour: true });
  }

  /** Notes whether tokens come through on a link: messages take the first one that is up. */
  noteLink(link: number, isUp: boolean): void {
    if (isUp) this.#upLinks.add(link);
    else this.#upLinks.delete(link);
  }

  refused(): Partial<Record<RefusalCause, number>> {
    return this.#refused;
  }

  close(): void {
    this.#isClosed = true;
    this.#links.close();
  }

  #receive(bytes: Uint8Array, way: Pick<MessagePacket, "isDetour">): void {
    const opened = this.#codec.open(bytes);
    if (opened.kind === "refused") this.#refuse(opened.cause);
    // It knows the key and is not the peer.
    else if (opened.from !== this.#settings.peer.id) this.#refuse("malformed");
    else this.#settings.onPacket({ ...opened.packet, ...way });
  }

  #refuse(cause: RefusalCause): void {
    this.#refused[cause] = (this.#refused[cause] ?? 0) + 1;
  }
}
