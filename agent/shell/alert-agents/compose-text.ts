/** The title and text that a mail and a webhook share. */
import type { News, NewsLetter } from "../../core/model/index.ts";
import { renderLocalTime } from "../clock.ts";

/** News that names no node, or names it itself. */
const OF_CLIENTS = ["outage", "clientsUnserved"];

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
    title: `${cluster}: ${main === undefined ? "no news" : sentenceOf(main)}`,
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

function sentenceOf({ node, code, text, finding }: News): string {
  // A finding names its node itself.
  return OF_CLIENTS.includes(code) || finding !== undefined ? text : `${node}: ${text}`;
}
