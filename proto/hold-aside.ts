/** The asker's side of the call `stepAside`: an order is a lease, which the asker has to renew. */

/** An asker that is killed leaves its host aside for this long. */
const LEASE_MS = 10_000;
const RENEW_MS = 2000;

/** An order that is renewed until it is released. */
export interface HeldAside<Answer> {
  /** Repeats the order. The answer comes when there is progress, or after a moment. */
  readonly ask: () => Promise<Answer>;
  /** Lets the host have addresses again. Never rejects. */
  readonly release: () => Promise<void>;
  /** Only stops the renewal, for an order that has ended by itself. */
  readonly forget: () => void;
}

/** Begins to renew an order. `send` gives it to the agent, with the time for which it holds. */
export function holdAside<Answer>(send: (forMs: number) => Promise<Answer>): HeldAside<Answer> {
  // An agent that has gone is noticed by the work that the order is for, and its lease runs out.
  const tell = (forMs: number) => Promise.allSettled([send(forMs)]);
  const timer = setInterval(tell, RENEW_MS, LEASE_MS);
  return {
    ask: () => send(LEASE_MS),
    forget: () => clearInterval(timer),
    release: async () => {
      clearInterval(timer);
      await tell(0);
    },
  };
}
