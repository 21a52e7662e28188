// Bundles the programs into dist/: each is one CommonJS file that starts faster and takes less
// memory than its modules, and lbctl is several, so that a command reads only what it needs.
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { listHelp } from "../ctl/describe/described-program.ts";
import { compileMessages } from "../proto/compile-messages.ts";
import { asModule, buildInParts } from "./build-in-parts.ts";

const root = join(dirname(fileURLToPath(import.meta.url)), "..");
/** Programs that are read as a whole when they start. */
const whole = {
  "lb-agent": "agent/main.ts",
  "lb-heartbeat": "agent/heartbeat.ts",
  "lb-alert": "agent/alert-program.ts",
  "lb-deploy-code": "site/deploy-program.ts",
  "lb-site": "site/site-program.ts",
  "lb-self-test": "agent/self-test-program.ts",
  "lb-ocf": "resource-agents/ocf.ts",
};
const options = {
  absWorkingDir: root,
  bundle: true,
  platform: "node",
  target: "node20",
  legalComments: "none",
  logLevel: "warning",
  metafile: true,
  plugins: [compiledMessages(), helpTexts(), withoutProtoLoader()],
};

// Built beside and then put in its place: a build that fails leaves the programs as they were, and
// an agent that starts meanwhile finds them.
const fresh = join(root, "dist.new");
rmSync(fresh, { recursive: true, force: true });
mkdirSync(fresh);
const inWhole = await build({
  ...options,
  entryPoints: whole,
  outdir: "dist.new",
  outExtension: { ".js": ".cjs" },
  format: "cjs",
  // A quarter less to read at each start; short lines, so that a stack still says where it was.
  minifyWhitespace: true,
  lineLimit: 200,
});
const inParts = await buildInParts(options, fresh);
await buildEntry("lbctl", inParts.main);
await buildDeployEntry();
const page = await build({
  absWorkingDir: root,
  bundle: true,
  entryPoints: { page: "cockpit/main.ts" },
  outdir: "dist.new/cockpit",
  format: "iife",
  // Browsers of three years ago.
  target: ["chrome111", "firefox114", "safari16.4"],
  minify: true,
  legalComments: "none",
  logLevel: "warning",
  metafile: true,
});
cpSync(join(root, "cockpit/static"), join(fresh, "cockpit"), { recursive: true });
const inputs = [inWhole, inParts, page].flatMap(({ metafile }) => Object.keys(metafile.inputs));
writeFileSync(join(fresh, "bundled.json"), `${JSON.stringify(listBundled(inputs), null, 1)}\n`);
cpSync(join(root, "packaging/pacemaker-tools"), join(fresh, "attribute-tools"), {
  recursive: true,
});
// Without the suffix, rpmbuild does not compile it for the Python of the build host.
cpSync(join(root, "agent/shell/memory/lb-memlock.py"), join(fresh, "lb-memlock"));
const former = join(root, "dist.old");
rmSync(former, { recursive: true, force: true });
if (existsSync(join(root, "dist"))) renameSync(join(root, "dist"), former);
renameSync(fresh, join(root, "dist"));
rmSync(former, { recursive: true, force: true });

/**
 * lb-deploy starts for each deployment, so it uses the cache of compiled code too. It stays one
 * part, because it may outlive an upgrade. V8 takes cached code only with the flags that it was
 * compiled with, so Node.js's own modules are loaded before the flags change, and the part after.
 */
async function buildDeployEntry() {
  const { imports } = inWhole.metafile.outputs["dist.new/lb-deploy-code.cjs"];
  const modules = [...new Set(imports.map(({ path }) => path))];
  // esbuild would drop an `import` of them that is not used.
  const contents = `${modules.map((name) => `require("${name}");`).join("")}
    import { tuneEngine } from "./agent/shell/engine-settings.ts";
    tuneEngine("deployStart");`;
  const path = join(fresh, "lb-deploy-code.cjs");
  writeFileSync(path, `({ main: ${asModule(readFileSync(path, "utf8"))} })`);
  await buildEntry("lb-deploy", "./lb-deploy-code.cjs#main", contents);
}

/** The file that Node.js starts: it runs `before`, and then the module `main` of a part. */
function buildEntry(name, main, before = "") {
  const contents = `${before}
    import { loadParts } from "./ctl/code-cache.ts";
    loadParts(__dirname, require)("${main}");`;
  const outfile = `dist.new/${name}.cjs`;
  return build({ ...options, stdin: { contents, resolveDir: root }, outfile });
}

/** Puts compiled messages in the place of those that are read from the .proto files at each start. */
function compiledMessages() {
  return {
    name: "compiled-messages",
    setup: (given) => {
      given.onLoad({ filter: /\/proto\/reflected-messages\.ts$/ }, () => ({
        contents: compileMessages(join(root, "proto")),
        loader: "js",
        resolveDir: root,
      }));
    },
  };
}

/** Puts the help of all commands in the place of none. */
function helpTexts() {
  return {
    name: "help-texts",
    setup: (given) => {
      given.onLoad({ filter: /\/ctl\/help\/help-texts\.ts$/ }, () => ({
        contents: `export const HELP_TEXTS = ${JSON.stringify(listHelp())};`,
        loader: "js",
      }));
    },
  };
}

/**
 * Leaves out what grpc-js would load for its channelz service, which nobody offers here: a third
 * of what each start has to read.
 */
function withoutProtoLoader() {
  return {
    name: "without-proto-loader",
    setup: (given) => {
      given.onResolve({ filter: /^@grpc\/proto-loader$/ }, ({ path }) => ({
        path,
        namespace: "left-out",
      }));
      given.onLoad({ filter: /./, namespace: "left-out" }, ({ path }) => ({
        contents: `throw new Error("${path} is not part of this program");`,
      }));
    },
  };
}

/** The npm packages that the programs have parts of, with their licences: packages name them. */
function listBundled(paths) {
  const folder = /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/;
  const folders = paths.flatMap((path) => folder.exec(path) ?? []);
  return [...new Set(folders)].sort().map((found) => {
    const text = readFileSync(join(root, found, "package.json"), "utf8");
    const { name, version, license } = JSON.parse(text);
    return { name, version, license, folder: found };
  });
}
