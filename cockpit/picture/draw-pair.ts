/** The picture of the pair as SVG; its label says the same for screen readers. */
import { h, type JSX } from "preact";
import {
  type ClusterStatus,
  lacksServer,
  type NodeStatus,
  type ResourceStatus,
} from "../../agent/core/model/index.ts";
import { isAddressName } from "../../base/index.ts";

/** A sign beside each colour, for people who cannot tell colours apart. */
const SIGNS: Readonly<Record<Tone, string>> = { good: "●", warning: "▲", bad: "✕", off: "○" };
/** Widest usual letter in relation to the size of the font. */
const LETTER_SHARE = 0.56;
const TEXT_SIZE = 14;

export function drawPair(view: PairView, width: number): JSX.Element {
  const places = layOutPair(view, width);
  const { height, clients, nowhere } = places;
  const lines = [...view.links, ...(view.witness === null ? [] : [view.witness])];
  return h(
    "svg",
    { class: "pair", role: "img", "aria-label": describePair(view), width, height },
    view.hasAddress ? drawClients(clients, places.ways) : null,
    lines.map((link, index) => drawLink(link, places.links[index])),
    view.hosts.map((host, index) => drawHost(host, places.hosts[index])),
    view.nowhere.length === 0 ? null : drawNowhere(view.nowhere, nowhere),
  );
}

/** The picture in one sentence for each part. */
export function describePair({ hosts, links, witness, nowhere, hasAddress }: PairView): string {
  const served = hosts.filter(({ isServing }) => isServing).map(({ name }) => name);
  const lines = witness === null ? links : [...links, witness];
  return [
    ...(hasAddress ? [`Clients reach ${served.join(" and ") || "no host"}`] : []),
    ...hosts.map(({ name, state, duty, items }) => {
      const runs = items.map(({ id, note }) => (note === "" ? id : `${id} (${note})`)).join(", ");
      return `${name}: ${state}, ${duty}, runs ${runs || "nothing"}`;
    }),
    ...lines.map(({ name, isUp }) => `${name} is ${isUp ? "up" : "down"}`),
    ...nowhere.map(({ id, note }) => `${id} runs on no host: ${note}`),
  ].join(". ");
}

function drawClients({ x, y, width, height }: Box, ways: readonly WayPlace[]): JSX.Element {
  const isServed = ways.length > 0;
  return h(
    "g",
    {},
    ways.map(({ path }) => h("path", { d: path, class: "way" })),
    ways.map(({ head }) => h("path", { d: head, class: "head" })),
    h("rect", { x, y, width, height, rx: 16, class: `box ${isServed ? "serving" : "absent"}` }),
    h(
      "text",
      { x: x + width / 2, y: y + 21, "text-anchor": "middle", class: isServed ? "" : "sign bad" },
      isServed ? "clients" : "✕ no service",
    ),
  );
}

function drawLink({ name, isUp }: LinkView, place: LinkPlace | undefined): JSX.Element | null {
  if (place === undefined) return null;
  const { path, textX, textY, anchor } = place;
  const isWitness = name === "witness";
  const said = isWitness ? (isUp ? "answers" : "is silent") : isUp ? "up" : "is DOWN";
  const tone = isUp ? "good" : "bad";
  return h(
    "g",
    { key: name },
    h("path", { d: path, class: `link ${tone}` }),
    h(
      "text",
      { x: textX, y: textY, "text-anchor": anchor, class: isUp ? "quiet" : "sign bad" },
      `${isUp ? "" : "✕ "}${name} ${said}`,
    ),
  );
}

function drawHost(host: HostView, place: Box | undefined): JSX.Element | null {
  if (place === undefined) return null;
  const { x, y, width, height } = place;
  const { name, state, tone, duty, dutyTone, items } = host;
  const stateText = `${SIGNS[tone]} ${state}`;
  const box = `box ${tone === "bad" ? "absent" : host.isServing ? "serving" : ""}`;
  const room = width - 36 - stateText.length * TEXT_SIZE * LETTER_SHARE;
  return h(
    "g",
    { key: name },
    h("rect", { x: x + 1, y: y + 1, width: width - 2, height: height - 2, rx: 8, class: box }),
    h("text", { x: x + 16, y: y + 27, class: "name" }, fitText(name, room, 17)),
    h("text", { x: x + width - 16, y: y + 27, "text-anchor": "end", class: `sign ${tone}` }, [
      stateText,
    ]),
    h("text", { x: x + 16, y: y + 49, class: `sign ${dutyTone}` }, duty),
    h("path", { d: `M${x + 16} ${y + HEAD_HEIGHT - 6}H${x + width - 16}`, class: "rule" }),
    items.length === 0
      ? h("text", { x: x + 16, y: y + HEAD_HEIGHT + 19, class: "quiet" }, "nothing runs here")
      : drawItems(items, { x, y: y + HEAD_HEIGHT, width }),
  );
}

function drawNowhere(items: readonly ItemView[], { x, y, width, height }: Box): JSX.Element {
  return h(
    "g",
    {},
    h("rect", { x: x + 1, y, width: width - 2, height, rx: 8, class: "box absent" }),
    h("text", { x: x + 16, y: y + 22, class: "quiet" }, "on no host"),
    drawItems(items, { x, y: y + 28, width }),
  );
}

function drawItems(
  items: readonly ItemView[],
  { x, y, width }: Omit<Box, "height">,
): JSX.Element[] {
  const shown = items.slice(0, ITEMS_MAX);
  const lines = shown.map(({ id, note, tone }, index) => {
    const lineY = y + index * ITEM_HEIGHT + 19;
    const noteClass = tone === "good" ? "quiet" : `sign ${tone}`;
    const noteRoom = Math.min(note.length * TEXT_SIZE * LETTER_SHARE, (width - 60) / 2);
    return h(
      "g",
      { key: id },
      h("title", {}, note === "" ? id : `${id}: ${note}`),
      h("text", { x: x + 16, y: lineY, class: `sign ${tone}` }, SIGNS[tone]),
      h("text", { x: x + 34, y: lineY }, fitText(id, width - 62 - noteRoom)),
      h(
        "text",
        { x: x + width - 16, y: lineY, "text-anchor": "end", class: noteClass },
        fitText(note, noteRoom + TEXT_SIZE),
      ),
    );
  });
  if (shown.length === items.length) return lines;
  const last = { x: x + 34, y: y + ITEMS_MAX * ITEM_HEIGHT + 19, class: "quiet" };
  return [...lines, h("text", last, `and ${items.length - ITEMS_MAX} more`)];
}

/** Cuts a text that might be wider than its room; SVG neither wraps nor cuts by itself. */
export function fitText(text: string, room: number, size = TEXT_SIZE): string {
  const letters = Math.max(1, Math.floor(room / (size * LETTER_SHARE)));
  return text.length <= letters ? text : `${text.slice(0, letters - 1)}…`;
}

export interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

export interface PairLayout {
  readonly width: number;
  readonly height: number;
  readonly clients: Box;
  readonly hosts: readonly Box[];
  /** Arrows from the clients to the active hosts. */
  readonly ways: readonly WayPlace[];
  /** One line for each link, and one for the witness; the label stands at `textX`, `textY`. */
  readonly links: readonly LinkPlace[];
  readonly nowhere: Box;
}

/** An arrow: its line and its head, as SVG paths. */
export interface WayPlace {
  readonly path: string;
  readonly head: string;
}

/** A line between the hosts with the place of its label. */
export interface LinkPlace {
  readonly path: string;
  readonly textX: number;
  readonly textY: number;
  readonly anchor: "middle" | "start";
}

const ITEM_HEIGHT = 28;
const HEAD_HEIGHT = 66;
/** Most resources listed for a host; the rest are only counted. */
const ITEMS_MAX = 8;

const COLUMN_BELOW = 620;
const CLIENTS = { width: 108, height: 32 };
const HOST_WIDTH_MAX = 400;
const GAP_MIN = 150;
const LINK_STEP = 34;
/** Room to the left of hosts in a column, for the clients' arrow. */
const RAIL = 30;
const ARROW = 8;

export function layOutPair(view: PairView, width: number): PairLayout {
  return width < COLUMN_BELOW ? inColumn(view, width) : inRow(view, width);
}

function heightOf({ items }: HostView): number {
  const lines = Math.min(items.length, ITEMS_MAX + 1);
  return HEAD_HEIGHT + Math.max(1, lines) * ITEM_HEIGHT + 10;
}

function linkCount({ links, witness }: PairView): number {
  return links.length + (witness === null ? 0 : 1);
}

function nowhereHeight({ nowhere }: PairView): number {
  return nowhere.length === 0 ? 0 : 34 + Math.min(nowhere.length, ITEMS_MAX + 1) * ITEM_HEIGHT;
}

function inRow(view: PairView, width: number): PairLayout {
  const hostWidth = Math.min(HOST_WIDTH_MAX, (width - GAP_MIN) / 2);
  const top = CLIENTS.height + 52;
  const least = HEAD_HEIGHT + linkCount(view) * LINK_STEP;
  const height = Math.max(least, ...view.hosts.map(heightOf));
  // On a wide screen the hosts stay near enough for the eye to follow a link.
  const gap = Math.min(width - 2 * hostWidth, 320);
  const left = (width - 2 * hostWidth - gap) / 2;
  const hosts = view.hosts.map((_host, index) => {
    return { x: left + index * (hostWidth + gap), y: top, width: hostWidth, height };
  });
  const middle = width / 2;
  const turn = CLIENTS.height + 22;
  const [from, to] = [left + hostWidth, left + hostWidth + gap];
  const belowTop = top + height + 18;
  const lost = nowhereHeight(view);
  return {
    width,
    height: lost === 0 ? top + height + 2 : belowTop + lost + 2,
    clients: { ...CLIENTS, x: middle - CLIENTS.width / 2, y: 1 },
    hosts,
    ways: serving(view, hosts).map(({ x }) => {
      const end = x + hostWidth / 2;
      const path = `M${middle} ${CLIENTS.height + 1}V${turn}H${end}V${top - ARROW}`;
      return { path, head: `M${end - 6} ${top - ARROW}h12l-6 ${ARROW}z` };
    }),
    links: Array.from({ length: linkCount(view) }, (_none, index) => {
      const y = top + 46 + index * LINK_STEP;
      return { path: `M${from} ${y}H${to}`, textX: middle, textY: y - 8, anchor: "middle" };
    }),
    nowhere: { x: left, y: belowTop, width: 2 * hostWidth + gap, height: lost },
  };
}

function inColumn(view: PairView, width: number): PairLayout {
  const hostWidth = width - RAIL - 2;
  const between = 62;
  const top = CLIENTS.height + 20;
  const heights = view.hosts.map(heightOf);
  const hosts = heights.map((height, index) => {
    const above = heights.slice(0, index).reduce((sum, each) => sum + each + between, 0);
    return { x: RAIL, y: top + above, width: hostWidth, height };
  });
  const [first] = hosts;
  const linksFrom = first === undefined ? top : first.y + first.height;
  const last = hosts.at(-1);
  const bottom = last === undefined ? top : last.y + last.height;
  const lost = nowhereHeight(view);
  const step = Math.min(130, (hostWidth - 20) / Math.max(1, linkCount(view)));
  return {
    width,
    height: lost === 0 ? bottom + 2 : bottom + 18 + lost + 2,
    clients: { ...CLIENTS, x: 1, y: 1 },
    hosts,
    ways: serving(view, hosts).map(({ y }) => {
      const end = y + 24;
      const path = `M${RAIL / 2 - 3} ${CLIENTS.height + 1}V${end}H${RAIL - ARROW}`;
      return { path, head: `M${RAIL - ARROW} ${end - 6}v12l${ARROW} -6z` };
    }),
    links: Array.from({ length: linkCount(view) }, (_none, index) => {
      const x = RAIL + 24 + index * step;
      const path = `M${x} ${linksFrom}V${linksFrom + between}`;
      return { path, textX: x + 9, textY: linksFrom + between / 2 + 5, anchor: "start" };
    }),
    nowhere: { x: RAIL, y: bottom + 18, width: hostWidth, height: lost },
  };
}

function serving(view: PairView, hosts: readonly Box[]): readonly Box[] {
  return hosts.filter((_box, index) => view.hosts[index]?.isServing === true);
}

// The contents of the picture of the pair, in words.

/** The condition of an item; the picture shows each with a sign as well as a colour. */
type Tone = "good" | "warning" | "bad" | "off";

export interface ItemView {
  readonly id: string;
  /** Its address, role or trouble; "": it is started, and there is no more to say. */
  readonly note: string;
  readonly tone: Tone;
}

export interface HostView {
  readonly name: string;
  readonly state: string;
  readonly tone: Tone;
  /** Its role: serving, or able to take over. */
  readonly duty: string;
  readonly dutyTone: Tone;
  /** It has an address of the cluster, and runs the server that clients ask for there. */
  readonly isServing: boolean;
  readonly items: readonly ItemView[];
}

/** A heartbeat link, or the witness. */
interface LinkView {
  readonly name: string;
  readonly isUp: boolean;
}

export interface PairView {
  readonly hosts: readonly HostView[];
  readonly links: readonly LinkView[];
  /** Null: the cluster has none. */
  readonly witness: LinkView | null;
  /** Resources that run on no host. */
  readonly nowhere: readonly ItemView[];
  /** False when no address is configured: then the picture cannot show where clients go. */
  readonly hasAddress: boolean;
}

/** Derives the contents of the picture from a status; `addresses` are keyed by resource. */
export function viewPair(status: ClusterStatus, addresses: ReadonlyMap<string, string>): PairView {
  const shown = status.resources.filter(({ agent }) => !agent.startsWith("stonith:"));
  const { device } = status.quorum;
  return {
    hosts: status.nodes.map((node) => viewHost(node, { status, shown, addresses })),
    links: status.links.map(({ link, isUp }) => ({ name: `link ${link}`, isUp })),
    witness: device === null ? null : { name: "witness", isUp: device.state !== "silent" },
    nowhere: shown
      .filter(({ nodes }) => nodes.length === 0)
      .map((one) => ({
        id: one.id,
        note: one.isDisabled ? "disabled" : "stopped",
        tone: one.isDisabled ? "off" : "bad",
      })),
    hasAddress: shown.some(isAddress),
  };
}

interface SenderPorts {
  readonly status: ClusterStatus;
  readonly shown: readonly ResourceStatus[];
  readonly addresses: ReadonlyMap<string, string>;
}

function viewHost(node: NodeStatus, { status, shown, addresses }: SenderPorts): HostView {
  const { name, state, isOnline, isStandby, isMaintenance } = node;
  const here = shown.filter(({ nodes }) => nodes.includes(name));
  const isWell = isOnline && !isStandby && !isMaintenance;
  return {
    name,
    state,
    tone: isWell ? "good" : isOnline || isUnheard(node) ? "warning" : "bad",
    ...viewDuty(node, status),
    isServing: here.some(isAddress) && !lacksServer(status, name),
    items: here.map((one) => viewItem(one, name, addresses)),
  };
}

/** The node's role, as in `Failover readiness` of `lbctl status`. */
function viewDuty(node: NodeStatus, status: ClusterStatus): Pick<HostView, "duty" | "dutyTone"> {
  if (isUnheard(node)) return { duty: "unreachable, and may be running", dutyTone: "warning" };
  if (!node.isOnline) return { duty: "cannot take over", dutyTone: "bad" };
  const found = status.readiness.find((one) => one.node === node.name);
  switch (found?.state) {
    case "active":
      return { duty: "active", dutyTone: "good" };
    case "ready":
      return { duty: "ready to take over", dutyTone: "good" };
    case "notReady":
      return { duty: "NOT READY to take over", dutyTone: "bad" };
    case "unknown":
      return { duty: "readiness not known yet", dutyTone: "off" };
    case undefined:
      return { duty: "nothing to run", dutyTone: "off" };
  }
}

/** True for a node that is lost, and whose resources may run anyway. */
function isUnheard({ state }: NodeStatus): boolean {
  return state === "held" || state === "UNCLEAN";
}

function viewItem(
  one: ResourceStatus,
  node: string,
  addresses: ReadonlyMap<string, string>,
): ItemView {
  const place = one.places.find((each) => each.node === node);
  const role = place?.role ?? one.role;
  const troubles = [
    ...(one.isFailed ? ["FAILED"] : []),
    ...(one.isBlocked ? ["blocked"] : []),
    ...(one.slowOn?.includes(node) === true ? ["slow to answer"] : []),
    ...(place?.isManaged === false ? ["unmanaged"] : []),
    ...(one.isOrphan ? ["orphaned"] : []),
  ];
  const [trouble] = troubles;
  const isSettled = ["Started", "Promoted", "Unpromoted"].includes(role);
  const words = isSettled ? role.replace("Started", "") : role;
  return {
    id: one.id,
    note: trouble ?? (words === "" ? (addresses.get(one.id) ?? "") : words),
    tone: one.isFailed || one.isBlocked ? "bad" : trouble || !isSettled ? "warning" : "good",
  };
}

function isAddress({ agent }: ResourceStatus): boolean {
  return isAddressName(agent);
}
