/** The picture of the pair as SVG; its label says the same for screen readers. */
import { h, type JSX } from "preact";
import { type ClientsView, SIGNS } from "./view-clients.ts";
import type {
  BackendsView,
  GroupView,
  HostView,
  ItemView,
  LinkView,
  PairView,
} from "./view-pair.ts";

/** Widest usual letter in relation to the size of the font. */
const LETTER_SHARE = 0.56;
const TEXT_SIZE = 14;
const DETAIL_SIZE = { most: 12, least: 9 } as const;
/** Room at both sides of the line below a name. */
const DETAIL_EDGES = 48;

export function drawPair(view: PairView, width: number): JSX.Element {
  const places = layOutPair(view, width);
  const { height, nowhere } = places;
  const lines = [...view.links, ...(view.witness === null ? [] : [view.witness])];
  return h(
    "svg",
    { class: "pair", role: "img", "aria-label": describePair(view), width, height },
    view.hasAddress ? drawClients(view.clients, places) : null,
    lines.map((link, index) => drawLink(link, places.links[index])),
    view.hosts.map((host, index) => drawHost(host, places.hosts[index])),
    view.backends === null ? null : drawBackends(view.backends, places.backends),
    view.nowhere.length === 0 ? null : drawNowhere(view.nowhere, nowhere),
  );
}

/** The picture in one sentence for each part. */
export function describePair(view: PairView): string {
  const { hosts, links, witness, nowhere, hasAddress, clients, backends } = view;
  const served = hosts.filter(({ isServing }) => isServing).map(({ name }) => name);
  const lines = witness === null ? links : [...links, witness];
  return [
    ...(hasAddress ? [`Clients reach ${served.join(" and ") || "no host"}`] : []),
    ...(hasAddress && clients.label !== null ? [clients.words] : []),
    ...hosts.map(({ name, state, duty, items }) => {
      const runs = items.map(({ id, note }) => (note === "" ? id : `${id} (${note})`)).join(", ");
      return `${name}: ${state}, ${duty}, runs ${runs || "nothing"}`;
    }),
    ...lines.map(({ name, isUp }) => `${name} is ${isUp ? "up" : "down"}`),
    ...(backends?.groups ?? []).map(
      (group) => `Backends of ${group.name}: ${group.state}, ${nameMembers(group)}`,
    ),
    ...nowhere.map(({ id, note }) => `${id} runs on no host: ${note}`),
  ].join(". ");
}

function drawClients({ tone, label }: ClientsView, { clients, ways }: PairLayout): JSX.Element {
  const { x, y, width, height } = clients;
  const trouble =
    ways.length === 0 ? { tone: "bad" as const, label: "no service" } : { tone, label };
  const isWell = trouble.label === null;
  return h(
    "g",
    { class: isWell ? "" : `troubled ${trouble.tone}` },
    drawWays(ways),
    h("rect", {
      x,
      y,
      width,
      height,
      rx: 16,
      class: `box ${ways.length > 0 ? "serving" : "absent"}`,
    }),
    h(
      "text",
      { x: x + width / 2, y: y + 21, "text-anchor": "middle", class: isWell ? "" : "sign" },
      isWell ? "clients" : `${SIGNS[trouble.tone]} ${trouble.label}`,
    ),
  );
}

function drawWays(ways: readonly WayPlace[]): JSX.Element[] {
  return ways.flatMap(({ path, head }) => [
    h("path", { d: path, class: "way" }),
    h("path", { d: head, class: "head" }),
  ]);
}

function drawBackends({ node, groups }: BackendsView, place: BackendsPlace): JSX.Element {
  const { x, y, width, height } = place.box;
  const more = groups.length - place.cells.length;
  const title = `backends, as ${node} sees them${more > 0 ? ` (${more} more groups)` : ""}`;
  return h(
    "g",
    {},
    drawWays(place.ways),
    h("rect", { x: x + 1, y, width: width - 2, height, rx: 8, class: "box" }),
    h("text", { x: x + 16, y: y + 22, class: "quiet" }, fitText(title, width - 24)),
    groups.map((group, index) => drawGroup(group, place.cells[index])),
  );
}

function drawGroup(group: GroupView, place: Box | undefined): JSX.Element | null {
  if (place === undefined) return null;
  const { x, y, width, height } = place;
  const edge = { x: x + 8, y: y + 1, width: width - 16, height: height - 8, rx: 6 };
  const { name, state, tone } = group;
  return h(
    "g",
    {},
    h("title", {}, `${name}: ${nameMembers(group)}`),
    h("rect", { ...edge, class: tone === "bad" ? "box absent" : "box" }),
    drawItems([{ id: name, note: state, tone }], place),
    drawDetail(nameMembers(group, width - DETAIL_EDGES), place),
  );
}

/** As many whole addresses as fit, and the number of the others. */
function nameMembers({ members, count }: GroupView, room = Number.POSITIVE_INFINITY): string {
  const forms = members.map((_member, last) => {
    const more = count - last - 1;
    return [...members.slice(0, last + 1), ...(more > 0 ? [`${more} more`] : [])].join(", ");
  });
  return forms.findLast((form) => widthOf(form, DETAIL_SIZE.most) <= room) ?? forms[0] ?? "";
}

/** The line below a name. Its font shrinks before it is cut, since half an address is of no use. */
function drawDetail(text: string, { x, y, width }: Omit<Box, "height">): JSX.Element {
  const room = width - DETAIL_EDGES;
  const { least, most } = DETAIL_SIZE;
  const size = Math.max(least, Math.min(most, Math.floor(room / widthOf(text, 1))));
  const look = { class: "quiet", "font-size": size };
  return h("text", { x: x + 34, y: y + 39, ...look }, fitText(text, room, size));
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
  const room = width - 36 - widthOf(stateText);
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
  const lines = shown.map((item, index) => {
    const { id, tone } = item;
    const top = y + heightOfItems(shown.slice(0, index), width);
    const lineY = top + 19;
    const isBelow = isNoteBelow(item, width);
    const note = isBelow ? "" : item.note;
    const noteClass = tone === "good" ? "quiet" : `sign ${tone}`;
    const noteRoom = Math.min(widthOf(note), noteRoomOf(width));
    return h(
      "g",
      { key: id },
      h("title", {}, item.note === "" ? id : `${id}: ${item.note}`),
      isBelow ? drawDetail(item.note, { x, y: top, width }) : null,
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
  const last = { x: x + 34, y: y + heightOfItems(shown, width) + 19, class: "quiet" };
  return [...lines, h("text", last, `and ${items.length - ITEMS_MAX} more`)];
}

/** An address, which is the note of what is well, gets a line of its own if it has to. */
function isNoteBelow({ note, tone }: ItemView, width: number): boolean {
  return tone === "good" && widthOf(note) > noteRoomOf(width);
}

function noteRoomOf(width: number): number {
  return (width - 60) / 2;
}

function heightOfItems(items: readonly ItemView[], width: number): number {
  const below = items.filter((one) => isNoteBelow(one, width));
  return items.length * ITEM_HEIGHT + below.length * DETAIL_HEIGHT;
}

function widthOf(text: string, size = TEXT_SIZE): number {
  return text.length * size * LETTER_SHARE;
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
  readonly backends: BackendsPlace;
  readonly nowhere: Box;
}

/** The frame of the backends, the arrows to it, and a cell for each group that is shown. */
interface BackendsPlace {
  readonly box: Box;
  readonly ways: readonly WayPlace[];
  readonly cells: readonly Box[];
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
const DETAIL_HEIGHT = 18;
const HEAD_HEIGHT = 66;
/** Most resources listed for a host; the rest are only counted. */
const ITEMS_MAX = 8;

const COLUMN_BELOW = 620;
const CLIENTS = { width: 180, height: 32 };
const GROUP = { widthMin: 290, height: 56, rowsMax: 4 };
/** Room above the backends, for the arrow to them. */
const BACKENDS_GAP = 28;
const HOST_WIDTH_MAX = 400;
const GAP_MIN = 150;
const LINK_STEP = 34;
/** Room to the left of hosts in a column, for the clients' arrow. */
const RAIL = 30;
const ARROW = 8;

export function layOutPair(view: PairView, width: number): PairLayout {
  return width < COLUMN_BELOW ? inColumn(view, width) : inRow(view, width);
}

function heightOf({ items }: HostView, width: number): number {
  const lines = heightOfItems(items.slice(0, ITEMS_MAX + 1), width);
  return HEAD_HEIGHT + Math.max(ITEM_HEIGHT, lines) + 10;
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
  const height = Math.max(least, ...view.hosts.map((host) => heightOf(host, hostWidth)));
  // On a wide screen the hosts stay near enough for the eye to follow a link.
  const gap = Math.min(width - 2 * hostWidth, 320);
  const left = (width - 2 * hostWidth - gap) / 2;
  const hosts = view.hosts.map((_host, index) => {
    return { x: left + index * (hostWidth + gap), y: top, width: hostWidth, height };
  });
  const middle = width / 2;
  const turn = CLIENTS.height + 22;
  const [from, to] = [left + hostWidth, left + hostWidth + gap];
  const frame = { x: left, width: 2 * hostWidth + gap };
  const { box, cells } = layOutBackends(view, { ...frame, y: top + height });
  const bottom = box.y + box.height;
  const lost = nowhereHeight(view);
  const down = (x: number): WayPlace => ({
    path: `M${x} ${top + height}V${box.y - ARROW}`,
    head: `M${x - 6} ${box.y - ARROW}h12l-6 ${ARROW}z`,
  });
  return {
    width,
    height: lost === 0 ? bottom + 2 : bottom + 18 + lost + 2,
    backends: { box, cells, ways: serving(view, hosts).map(({ x }) => down(x + hostWidth / 2)) },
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
    nowhere: { ...frame, y: bottom + 18, height: lost },
  };
}

function inColumn(view: PairView, width: number): PairLayout {
  const hostWidth = width - RAIL - 2;
  const between = 62;
  const top = CLIENTS.height + 20;
  const heights = view.hosts.map((host) => heightOf(host, hostWidth));
  const hosts = heights.map((height, index) => {
    const above = heights.slice(0, index).reduce((sum, each) => sum + each + between, 0);
    return { x: RAIL, y: top + above, width: hostWidth, height };
  });
  const [first] = hosts;
  const linksFrom = first === undefined ? top : first.y + first.height;
  const last = hosts.at(-1);
  const below = last === undefined ? top : last.y + last.height;
  const { box, cells } = layOutBackends(view, { x: RAIL, y: below, width: hostWidth });
  const bottom = box.y + box.height;
  const along = (from: string, end: number): WayPlace => ({
    path: `${from}V${end}H${RAIL - ARROW}`,
    head: `M${RAIL - ARROW} ${end - 6}v12l${ARROW} -6z`,
  });
  const rail = RAIL / 2 - 3;
  const lost = nowhereHeight(view);
  const step = Math.min(130, (hostWidth - 20) / Math.max(1, linkCount(view)));
  return {
    width,
    height: lost === 0 ? bottom + 2 : bottom + 18 + lost + 2,
    clients: { ...CLIENTS, x: 1, y: 1 },
    hosts,
    ways: serving(view, hosts).map(({ y }) => along(`M${rail} ${CLIENTS.height + 1}`, y + 24)),
    backends: {
      ...{ box, cells },
      ways: serving(view, hosts).map(({ y, height }) =>
        along(`M${RAIL} ${y + height - 24}H${rail}`, box.y + 18),
      ),
    },
    links: Array.from({ length: linkCount(view) }, (_none, index) => {
      const x = RAIL + 24 + index * step;
      const path = `M${x} ${linksFrom}V${linksFrom + between}`;
      return { path, textX: x + 9, textY: linksFrom + between / 2 + 5, anchor: "start" };
    }),
    nowhere: { x: RAIL, y: bottom + 18, width: hostWidth, height: lost },
  };
}

/** `y` is the lower edge of the hosts. Without backends the frame lies there, and has no height. */
function layOutBackends({ backends }: PairView, { x, y, width }: Omit<Box, "height">) {
  if (backends === null) return { box: { x, y, width, height: 0 }, cells: [] };
  const columns = Math.max(1, Math.floor(width / GROUP.widthMin));
  const top = y + BACKENDS_GAP;
  const cells = backends.groups.slice(0, columns * GROUP.rowsMax).map((_group, index) => ({
    x: x + ((index % columns) * width) / columns,
    y: top + 32 + Math.floor(index / columns) * GROUP.height,
    width: width / columns,
    height: GROUP.height,
  }));
  const height = 34 + Math.ceil(cells.length / columns) * GROUP.height;
  return { box: { x, y: top, width, height }, cells };
}

function serving(view: PairView, hosts: readonly Box[]): readonly Box[] {
  return hosts.filter((_box, index) => view.hosts[index]?.isServing === true);
}
