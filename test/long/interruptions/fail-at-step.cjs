// Loaded into the programs of a host. At a chosen change of the disk it kills the process, or
// begins to refuse all that needs space. That full disk is a mock: a real one cannot be filled
// between two calls. `test/lab/pair/deploy.test.ts` has real ones.
const fs = require("node:fs");
const { ENOSPC } = require("node:os").constants.errno;
const { basename } = require("node:path");

const [ORDER, STRUCK] = ["/run/fault-order", "/run/fault-struck"];
/** A crash matters between the calls that others can see, a full disk in those that take space. */
const STEPS = {
  kill: ["renameSync", "unlinkSync", "rmdirSync"],
  full: ["writeFileSync", "appendFileSync", "mkdirSync", "symlinkSync"],
};
const real = { ...fs };
const counts = new Map();

for (const [fault, names] of Object.entries(STEPS)) {
  for (const name of names) {
    fs[name] = (...args) => {
      const path = args[name === "symlinkSync" ? 1 : 0];
      if (isDue(fault, name, path)) strike(fault, name, path);
      return real[name](...args);
    };
  }
}

function isDue(fault, name, path) {
  const isIdle = name === "mkdirSync" && real.existsSync(path);
  // Each trial adds objects to the store, so their removal would never run out of steps.
  const isSwept = name === "unlinkSync" && String(path).includes("/revisions/objects/");
  if (String(path).startsWith("/run/") || isIdle || isSwept) return false;
  const order = readOrder();
  const [wanted, program, step] = order.split(" ");
  if (wanted !== fault || basename(process.argv[1] ?? "") !== program) return false;
  if (real.existsSync(STRUCK)) return fault === "full";
  counts.set(order, (counts.get(order) ?? 0) + 1);
  return counts.get(order) === Number(step);
}

function readOrder() {
  try {
    return real.readFileSync(ORDER, "utf8").trim();
  } catch {
    return "";
  }
}

function strike(fault, name, path) {
  if (!real.existsSync(STRUCK)) real.writeFileSync(STRUCK, `${name} ${path}`);
  if (fault === "kill") process.kill(process.pid, "SIGKILL");
  // An empty file needs no space, so the former content is gone.
  if (name === "writeFileSync") real.writeFileSync(path, "", { mode: 0o600 });
  const error = new Error(`ENOSPC: no space left on device, ${name} '${path}'`);
  const named = typeof path === "string" ? { path } : {};
  throw Object.assign(error, { code: "ENOSPC", errno: -ENOSPC, syscall: name, ...named });
}
