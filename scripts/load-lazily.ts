/** In a chunk, as esbuild makes CommonJS of it: an import of another chunk, or of Node.js. */
const IMPORT = /^var (import_\w+) = (require\("(?:\.\/[\w-]+\.cjs|node:[\w/]+)"\));$/gm;

/**
 * Stands for what is loaded, until something of that is first asked for. Every use is a member that
 * is read, since esbuild writes imports of names so.
 */
export const LAZILY =
  "function __lazily(load) { return new Proxy({}, { get: (_, name) => load()[name] }); }";

/**
 * Makes a chunk load what it imports when something of that is first used, not when the chunk
 * itself is loaded. Nothing in this repository does anything when it is loaded, so it may be loaded
 * at any time. Only the imports are written again: each use reads its variable, in which the first
 * one puts what it has loaded. The result needs `LAZILY` in its scope.
 */
export function loadLazily(code: string): string {
  return code.replace(IMPORT, "var $1 = __lazily(() => ($1 = $2));");
}

const EXPORTS =
  /^var stdin_exports = \{\};\n__export\(stdin_exports, \{\n([^}]*)\}\);\nmodule\.exports = .*$/m;
const EXPORT = /^ {2}([\w$]+): \(\) => ([\w$.]+)/gm;

/**
 * Exports the functions of a chunk as plain members. esbuild puts two getters before each export,
 * which cost time at every start and in every call. Variables keep one: they get their values later.
 */
export function exportPlainly(code: string): string {
  const functions = new Set(code.match(/(?<=^(?:async )?function\*? )[\w$]+/gm));
  const toMember = (_all: string, name: string, value: string): string =>
    functions.has(value) ? `${name}: ${value}` : `get ${name}() { return ${value}; }`;
  return code.replace(EXPORTS, (_all, members: string) => {
    return `module.exports = { ${members.replace(EXPORT, toMember)} };
Object.defineProperty(module.exports, "__esModule", { value: true });`;
  });
}
