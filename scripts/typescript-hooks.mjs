// Module hooks that remove the types from `.ts` files and change nothing else. They load the
// sources in half of the time that tsx takes (docs/develop/processes.md#toolchain).

import { hash, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { fileURLToPath } from "node:url";

const CACHE = fileURLToPath(new URL("../node_modules/.cache/typescript/", import.meta.url));
const OPTIONS = {
  loader: "ts",
  target: "node20",
  sourcemap: "inline",
  sourcesContent: false,
  tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
};

/** Imports between the sources name their file in full, so there is nothing to search for. */
export function resolve(specifier, context, next) {
  if (!specifier.startsWith(".") || !specifier.endsWith(".ts")) return next(specifier, context);
  const url = new URL(specifier, context.parentURL);
  if (!existsSync(url))
    throw new Error(`${context.parentURL}: import "${specifier}": no such file`);
  return { url: url.href, format: "module", shortCircuit: true };
}

export async function load(url, context, next) {
  if (!url.endsWith(".ts")) return next(url, context);
  return { format: "module", source: await compile(fileURLToPath(url)), shortCircuit: true };
}

let esbuild;

async function compile(path) {
  const text = readFileSync(path, "utf8");
  const options = { ...OPTIONS, sourcefile: basename(path) };
  const cached = CACHE + hash("sha256", JSON.stringify(options) + text);
  try {
    return readFileSync(cached, "utf8");
  } catch {
    esbuild ??= import("esbuild");
    const { code } = await (await esbuild).transform(text, options);
    keep(cached, code);
    return code;
  }
}

function keep(path, code) {
  const partial = `${path}.${randomUUID()}`;
  try {
    mkdirSync(CACHE, { recursive: true });
    writeFileSync(partial, code);
    renameSync(partial, path);
  } catch {
    // A checkout that this user cannot write to works without the cache.
  }
}
