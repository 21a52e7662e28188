/** What the page says of clients. It follows the rating, as the first line and the mails do. */
import { ratePair } from "../../agent/core/inspection/index.ts";
import type { ClusterStatus } from "../../agent/core/model/index.ts";

export type Tone = "good" | "warning" | "bad" | "off";

/** A sign beside each colour, for people who cannot tell colours apart. */
export const SIGNS: Readonly<Record<Tone, string>> = {
  good: "●",
  warning: "▲",
  bad: "✕",
  off: "○",
};

export interface ClientsView {
  readonly tone: Tone;
  /** A sentence without a full stop. */
  readonly words: string;
  /** The same in a few words, for the picture; null: nothing is wrong with most clients. */
  readonly label: string | null;
}

const VIEWS = {
  outage: { tone: "bad", words: "Clients are not served", label: "clients not served" },
  unreached: { tone: "bad", words: "No client gets through", label: "clients shut out" },
  partial: { tone: "warning", words: "Some clients are not served", label: "some clients fail" },
  doubt: { tone: "warning", words: "Clients may not be served", label: "clients in doubt" },
  maintenance: {
    tone: "warning",
    words: "The site is in planned maintenance",
    label: "site closed",
  },
  degraded: { tone: "warning", words: "Clients are served, but a part is degraded", label: null },
  served: { tone: "good", words: "Clients are served", label: null },
  unknown: { tone: "off", words: "Nothing is known of clients: none was seen", label: null },
} as const satisfies Record<string, ClientsView>;

export function viewClients(status: ClusterStatus): ClientsView {
  const rating = ratePair(status);
  const { condition, level = "unknown" } = status.clients ?? {};
  if (rating.level === "not-served") return VIEWS.outage;
  if (condition === "partial" || condition === "unreached") return VIEWS[condition];
  const isInDoubt = rating.level === "unknown" && rating.basis !== "under-way";
  return isInDoubt || level === "failing" ? VIEWS.doubt : VIEWS[level];
}
