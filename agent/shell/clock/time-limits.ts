/** Ways to stop waiting for work that may hang. The work itself is not ended by them. */

/**
 * A signal that is aborted together with `cancel`, or after `maxMs`. `AbortSignal.timeout` cannot
 * be used here: Node.js 20 collects it as garbage when only `AbortSignal.any` refers to it, and the
 * limit is then never reached.
 */
export function withTimeLimit(cancel: AbortSignal, maxMs: number): AbortSignal {
  const limit = new AbortController();
  setTimeout(() => limit.abort(), maxMs).unref();
  return AbortSignal.any([cancel, limit.signal]);
}

/** The result of the work; null as soon as the signal is aborted. */
export async function untilAborted<Result>(
  work: Promise<Result>,
  signal: AbortSignal,
): Promise<Result | null> {
  let giveUp = (): void => {};
  const aborted = new Promise<null>((resolve) => {
    giveUp = () => resolve(null);
  });
  if (signal.aborted) giveUp();
  signal.addEventListener("abort", giveUp);
  try {
    return await Promise.race([work, aborted]);
  } finally {
    signal.removeEventListener("abort", giveUp);
  }
}

/** The result of the work; null if it takes longer than `maxMs`. */
export async function withinMs<Result>(
  work: Promise<Result>,
  maxMs: number,
): Promise<Result | null> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<null>((resolve) => {
    timer = setTimeout(resolve, maxMs, null);
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
