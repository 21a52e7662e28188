/** A running server. `generation` changes whenever it reads its files, as it did at `atWallMs`. */
export interface LoadedServer {
  readonly pid: number;
  readonly generation: string;
  readonly atWallMs: number;
  /** Files whose changes need no reload. */
  readonly readAtOnce: readonly string[];
  /** Files that only a start reads (its environment), and the time of that start. */
  readonly readAtStart: readonly string[];
  readonly startedAtWallMs: number;
}
