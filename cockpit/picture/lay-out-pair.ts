/** Positions of the picture's parts, in pixels: side by side, or in a column on a phone. */
import type { HostView, PairView } from "./view-pair.ts";

/** A rectangle. */
export interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

/** The positions of all parts. */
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

/** Height of a line with a resource. */
export const ITEM_HEIGHT = 28;
/** Height of the part of a host above its resources. */
export const HEAD_HEIGHT = 66;
/** Most resources listed for a host; the rest are only counted. */
export const ITEMS_MAX = 8;

const COLUMN_BELOW = 620;
const CLIENTS = { width: 108, height: 32 };
const HOST_WIDTH_MAX = 400;
const GAP_MIN = 150;
const LINK_STEP = 34;
/** Room to the left of hosts in a column, for the clients' arrow. */
const RAIL = 30;
/** Length of the head of an arrow. */
const ARROW = 8;

/** Places everything in a picture of this width. */
export function layOutPair(view: PairView, width: number): PairLayout {
  return width < COLUMN_BELOW ? inColumn(view, width) : inRow(view, width);
}

/** Height of a host with all its lines. */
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
