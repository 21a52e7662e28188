/** The picture of the pair as SVG; its label says the same for screen readers. */
import { h, type JSX } from "preact";
import {
  type Box,
  HEAD_HEIGHT,
  ITEM_HEIGHT,
  ITEMS_MAX,
  type LinkPlace,
  layOutPair,
  type WayPlace,
} from "./lay-out-pair.ts";
import type { HostView, ItemView, LinkView, PairView, Tone } from "./view-pair.ts";

/** A sign beside each colour, for people who cannot tell colours apart. */
const SIGNS: Readonly<Record<Tone, string>> = { good: "●", warning: "▲", bad: "✕", off: "○" };
/** Widest usual letter in relation to the size of the font. */
const LETTER_SHARE = 0.56;
const TEXT_SIZE = 14;

/** Draws the pair in a picture of this width. */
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
