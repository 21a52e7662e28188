/** Spares a large site the server's own test, which loads every certificate, where it can. */
import { createHash } from "node:crypto";
import { stampFile } from "../../linux/host-checks/index.ts";
import type { ResourceAgentContext } from "../contract.ts";
import type { SitePath } from "./site-path.ts";

/** With fewer files the test is cheap, and runs each time. */
const FILES_MIN = 100;
/** A test can also fail for a cause outside of the files, such as a name that does not resolve. */
const PASS_KEPT_MS = 300_000;

/** Between a validation and its reload. */
const JUST_PASSED_MS = 10_000;
/** The longest time for a test, and what an action keeps for reporting a late one. */
const TEST_MS = { max: 60_000, usual: 15_000, reserve: 2000 };

const passed = new Map<string, { readonly digest: string; readonly atMs: number }>();

type Tested = Pick<ResourceAgentContext, "resource" | "parameters">;

/** True if a configuration with these files takes long to test. */
export function isCostlyToTest(files: readonly unknown[]): boolean {
  return files.length >= FILES_MIN;
}

/** The time that a test gets: a large site needs all that the action has. */
export function testTimeoutMs({ timeoutMs }: Pick<ResourceAgentContext, "timeoutMs">): number {
  const { max, usual, reserve } = TEST_MS;
  return Math.min(max, timeoutMs > usual ? timeoutMs - reserve : timeoutMs);
}

/**
 * Runs the test, unless it is routine or a repeat, and has recently passed with the same files.
 * `disturbsClients`: a pass then counts until a file changes, also on a small site.
 */
export function testUnlessPassed<Refusal>(
  {
    resource,
    parameters,
    isRoutine,
    isRepeat,
  }: Tested & Pick<ResourceAgentContext, "isRoutine" | "isRepeat">,
  paths: readonly Pick<SitePath, "path">[],
  test: () => Promise<Refusal | null>,
  disturbsClients = false,
): Promise<Refusal | null> {
  if (!disturbsClients && !isCostlyToTest(paths)) return test();
  const usualMs = isRoutine || isRepeat ? PASS_KEPT_MS : 0;
  const keptMs = isRoutine && disturbsClients ? Number.POSITIVE_INFINITY : usualMs;
  return testOrRecall({ key: `check ${resource}`, parameters, keptMs }, paths, test);
}

/** For a test that may take long however few the files are. Only a routine one is spared. */
export function testUnlessRoutine<Refusal>(
  { resource, parameters, isRoutine }: Tested & Pick<ResourceAgentContext, "isRoutine">,
  paths: readonly Pick<SitePath, "path">[],
  test: () => Promise<Refusal | null>,
): Promise<Refusal | null> {
  const keptMs = isRoutine ? PASS_KEPT_MS : 0;
  return testOrRecall({ key: `check ${resource}`, parameters, keptMs }, paths, test);
}

/** Like `testUnlessPassed` for actions, of a server that survives a reload with bad files. */
export function testUnlessJustPassed<Refusal>(
  { resource, parameters, isRepeat }: Tested & { readonly isRepeat: boolean },
  paths: readonly SitePath[],
  test: () => Promise<Refusal | null>,
): Promise<Refusal | null> {
  const keptMs = isRepeat ? JUST_PASSED_MS : 0;
  return testOrRecall({ key: `action ${resource}`, parameters, keptMs }, paths, test);
}

/** Null: it passes. */
async function testOrRecall<Refusal>(
  { key, parameters, keptMs }: Pick<Tested, "parameters"> & { key: string; keptMs: number },
  paths: readonly Pick<SitePath, "path">[],
  test: () => Promise<Refusal | null>,
): Promise<Refusal | null> {
  const hash = createHash("sha256").update(JSON.stringify(parameters));
  for (const { path } of paths) hash.update(`${path} ${stampFile(path)}\n`);
  const digest = hash.digest("hex");
  const last = passed.get(key);
  if (last?.digest === digest && performance.now() - last.atMs < keptMs) return null;
  passed.delete(key);
  const refusal = await test();
  if (refusal === null) passed.set(key, { digest, atMs: performance.now() });
  return refusal;
}
