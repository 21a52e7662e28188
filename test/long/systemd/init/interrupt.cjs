// Loaded into lbctl by NODE_OPTIONS. It kills the command just before the second change that no
// earlier run has begun, so that a series of runs is interrupted once between any two steps.
const childProcess = require("node:child_process");
const { appendFileSync, readFileSync } = require("node:fs");

const BEGUN = "/root/begun";
const CHANGES = /^tee |--add-|lbctl\S* (?!status)|^systemctl (?:reload|disable)|^systemd-run /;
const { spawn } = childProcess;
let count = 0;
delete process.env.NODE_OPTIONS;
childProcess.spawn = (file, args, options) => {
  const line = [file, ...args].join(" ");
  if (CHANGES.test(line) && !readFileSync(BEGUN, "utf8").includes(`${line}\n`)) {
    count += 1;
    if (count === 2) process.kill(process.pid, "SIGKILL");
    appendFileSync(BEGUN, `${line}\n`);
  }
  return spawn(file, args, options);
};
