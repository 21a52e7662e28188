/** Builds lbctl so that a command runs only the modules that it uses, and reads few files. */
import { hash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { type BuildOptions, build, type Metafile, type Plugin, transform } from "esbuild";
import { exportPlainly, LAZILY, loadLazily } from "./load-lazily.ts";

const MAIN = "ctl/main.ts";

/**
 * The modules of a folder share a part, except for these: the first match counts. `start` has what
 * every run needs, and `daily` the rest of what `status`, `is-active`, `mon` and `metrics` need.
 */
const PARTS: Readonly<Record<string, readonly RegExp[]>> = {
  help: [/^ctl\/help\/help-texts/],
  start: [/^(|base\/|ctl\/|ctl\/terminal\/)[^/]+$/, /\/(release|shown-line|wrap-text)\.ts$/],
  daily: [
    /node_modules\/commander\//,
    /^(proto|migrations|agent\/wire|ctl\/(agent-client|help|render))\/[^/]+$/,
    /^(agent\/core\/(model|inspection)|ctl\/render\/status|ctl\/commands\/active-host)\//,
    /^ctl\/commands\/(call|command-kit|known-elsewhere|(status|mon)-commands|asking\/planning-)/,
    /\/(old-words|pcs-options|parse-values|forecasting-agent|held-addresses|render-config)\.ts$/,
  ],
};

/** The server of grpc-js, and its resolvers and balancers for networks. */
const UNUSED_GRPC =
  /grpc-js\/build\/src\/(server|orca|experimental|resolver-(dns|ip)|.*(round-robin|outlier))/;

/** Imports that esbuild adds to keep the order of side effects, of which there are none here. */
const BARE_IMPORT = /^import "\.\/[\w-]+\.cjs";\n/gm;
const REQUIRED = /(?<=require\("\.\/)[\w-]+\.cjs(?="\))/g;

/** Writes the parts into `folder`. Returns the id of the main module, and what was read. */
export async function buildInParts(options: BuildOptions, folder: string) {
  const { outputFiles, metafile } = await splitByModule({ ...options, outdir: folder });
  const texts = new Map(outputFiles.map(({ path, text }) => [basename(path), text]));
  // The names change with any code, so that a running command never mixes two releases.
  const release = hash("sha256", [...texts.values()].join()).slice(0, 8);
  const partOf = (path: string): string => {
    const known = Object.entries(PARTS).find(([, all]) => all.some((one) => one.test(path)));
    return `lbctl-${known?.[0] ?? dirname(path).replaceAll(/\W/g, "-")}-${release}.cjs`;
  };
  const modules = Object.entries(metafile.outputs)
    .filter(([, { entryPoint = "" }]) => !entryPoint.startsWith("entry:"))
    .map(([path, output]) => {
      const [chunk, source] = [basename(path), sourcesOf(output).at(-1)];
      // A chunk without a source has esbuild's helpers, or the exports for an `import()`.
      return { chunk, name: source ?? chunk, part: partOf(source ?? output.entryPoint ?? chunk) };
    });
  const ids = new Map(modules.map(({ chunk, name, part }) => [chunk, `${part}#${name}`]));
  const codes = await Promise.all(modules.map(({ chunk }) => toFunction(texts.get(chunk) ?? "")));
  const parts = new Map<string, string>();
  for (const [index, { name, part }] of modules.entries()) {
    const code = codes[index]?.replace(REQUIRED, (chunk) => ids.get(chunk) ?? chunk);
    parts.set(part, `${parts.get(part) ?? ""}"${name}": ${code},\n`);
  }
  for (const [part, text] of parts) writeFileSync(join(folder, part), `${LAZILY}\n({${text}})`);
  return { metafile, main: `./${partOf(MAIN)}#${MAIN}` };
}

/** One chunk for each of our modules, which includes the packages that only it imports. */
async function splitByModule(given: BuildOptions) {
  const options = {
    ...given,
    outExtension: { ".js": ".cjs" },
    entryNames: "[hash]",
    format: "esm",
    splitting: true,
    write: false,
    metafile: true,
    plugins: [...(given.plugins ?? []), leanLibraries(), entries()],
    // The package `long` then does without the module that it would compile at each start.
    define: { "WebAssembly.Module": "Object", "WebAssembly.Instance": "Object" },
    logOverride: { "ignored-bare-import": "silent" },
  } satisfies BuildOptions;
  const { metafile } = await build({ ...options, entryPoints: [MAIN] });
  const used = Object.values(metafile.outputs).flatMap(sourcesOf);
  // esbuild gives a module a chunk of its own only if an entry point imports it.
  const own = used.filter((path) => path.endsWith(".ts") && path !== MAIN);
  return build({ ...options, entryPoints: [MAIN, ...own.map((path) => `entry:${path}`)] });
}

function sourcesOf({ inputs }: Metafile["outputs"][string]): string[] {
  return Object.keys(inputs).filter((path) => inputs[path]?.bytesInOutput !== 0);
}

/** esbuild splits only ES modules, and only CommonJS can be loaded in the middle of a call. */
async function toFunction(text: string): Promise<string> {
  const { code } = await transform(text.replace(BARE_IMPORT, ""), {
    format: "cjs",
    platform: "node",
    target: "node20",
    supported: { "dynamic-import": false },
  });
  const lazy = loadLazily(exportPlainly(code));
  const short = await transform(lazy, { minifyWhitespace: true, treeShaking: true });
  return asModule(short.code);
}

/** CommonJS as the function that ctl/code-cache.ts calls. */
export function asModule(code: string): string {
  return `function (exports, require, module) {${code}\n}`;
}

/** Makes `entry:PATH` an entry point that imports the module, and keeps nothing of it alive. */
function entries(): Plugin {
  return {
    name: "entries",
    setup: ({ onResolve, onLoad, initialOptions }) => {
      onResolve({ filter: /^entry:/ }, ({ path }) => ({ path: path.slice(6), namespace: "entry" }));
      onLoad({ filter: /./, namespace: "entry" }, ({ path }) => ({
        contents: `import "./${path}";`,
        resolveDir: initialOptions.absWorkingDir ?? "",
      }));
    },
  };
}

/** Leaves out the features of libraries that a client on a unix socket does not use. */
function leanLibraries(): Plugin {
  return {
    name: "lean-libraries",
    setup: ({ onResolve, onLoad }) => {
      onLoad({ filter: UNUSED_GRPC }, () => ({ contents: "exports.setup = () => {};" }));
      onResolve({ filter: /^(node:child_process|zlib)$/ }, ({ path, importer }) =>
        /\/node_modules\/(commander|@grpc)\//.test(importer) ? { path, namespace: "lazy" } : null,
      );
      onLoad({ filter: /./, namespace: "lazy" }, ({ path }) => ({
        contents: `module.exports = __lazily(() => require("${path}"));`,
      }));
    },
  };
}
