/** The title and text that a mail and a webhook share. */
import { oneLine } from "../../../base/index.ts";
import type { News, NewsLetter } from "../../core/model/index.ts";
import { renderLocalTime } from "../clock.ts";

/** News that names no node, or names it itself. */
const OF_CLIENTS = ["outage", "clientsUnserved"];
const TITLE_MAX_CHARACTERS = 100;

export interface MessageText {
  readonly title: string;
  readonly text: string;
}

/** Says what happened, since when, and what to type. Times are those of this host. */
export function composeText({ cluster, node, news, joined }: NewsLetter): MessageText {
  // Clients matter most: that they are not served, or for how long they were not.
  const main = news.findLast(({ code }) => OF_CLIENTS.includes(code)) ?? news[0];
  const lines = news.map((each) => `${renderLocalTime(each.atWallMs)}  ${sentenceOf(each)}`);
  const more =
    joined === 0 ? [] : [`${joined} earlier messages were left out: there were too many.`];
  return {
    title: inOneLine(
      `${cluster}: ${main === undefined ? "no news" : (main.title ?? sentenceOf(main))}`,
    ),
    text: [
      ...lines,
      ...more,
      "",
      `To see the current state, run on ${node}:`,
      "",
      "  lbctl status",
      "  lbctl timeline --since 1h",
      "",
    ].join("\n"),
  };
}

/** A longer title ends after its last whole word. The text has all of it. */
function inOneLine(title: string): string {
  const characters = [...oneLine(title)];
  if (characters.length <= TITLE_MAX_CHARACTERS) return characters.join("");
  const start = characters.slice(0, TITLE_MAX_CHARACTERS - "...".length).join("");
  return `${start.replace(/[,;:.]? \S{0,30}$/, "")}...`;
}

function sentenceOf({ node, code, text, finding }: News): string {
  // A finding names its node itself.
  return OF_CLIENTS.includes(code) || finding !== undefined ? text : `${node}: ${text}`;
}
