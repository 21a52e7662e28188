/** Looks into the shell commands of hooks, timers and cron jobs, without running them. */
import { realpathSync } from "node:fs";
import { findProgram } from "../find-program.ts";
import { readText, statOf } from "../host-checks/index.ts";

const SCRIPT_MAX_BYTES = 1_000_000;
/** Programs in these folders come from packages. */
const PACKAGED = /^\/(?:usr\/(?!local\/)|(?:s?bin|lib|lib64|snap|etc\/(?:init|rc)\.d)\/)/;
/** Files that scripts source, and that describe one host. */
const OF_THE_HOST =
  /^\/etc\/(?:default\/|sysconfig\/|profile|environment|\w+-release)|\/\.(?:bash|profile)/;
const RUNS_ARGUMENT = /(?:^|\/)(?:(?:ba|da|z)?sh|python[\d.]*|perl|source|\.)$/;

/** The operator's own scripts that a command line runs. */
export function listScripts(command: string): readonly string[] {
  return command.split(/[;&|\n]+/).flatMap((part) => {
    const words = (part.match(/[^\s"'()]+/g) ?? []).filter((word) => !word.startsWith("-"));
    return words.flatMap((word, at) => {
      const path = word.startsWith("/") ? word : at === 0 ? findProgram(word) : null;
      const stat = path === null || OF_THE_HOST.test(path) ? null : statOf(path);
      if (path === null || !stat?.isFile() || stat.size > SCRIPT_MAX_BYTES) return [];
      if (PACKAGED.test(realpathSync(path)) || /\/(?:lbctl|certbot)$/.test(path)) return [];
      const isRun = at === 0 || RUNS_ARGUMENT.test(words[at - 1] ?? "");
      return isRun || readText(path).startsWith("#!") ? path : [];
    });
  });
}

/** A command line followed by the text of its scripts, without comments. */
export function withScripts(command: string): string {
  return withoutComments([command, ...listScripts(command).map(readText)].join("\n"));
}

export function isExecutable(path: string): boolean {
  return ((statOf(path)?.mode ?? 0) & 0o100) !== 0;
}

export function withoutComments(text: string): string {
  return text.replace(/(?:^|[ \t])#.*/gm, "").replaceAll("\\\n", " ");
}

/** True if a shell text stops one of these servers. A reload or a restart does not count. */
export function stopsServer(text: string, servers: readonly string[]): boolean {
  const names = servers.flatMap((name) =>
    name === "httpd" || name === "apache" ? ["httpd", "apache2", "apachectl", "apache2ctl"] : name,
  );
  return text.split(/[;&|\n]+|--[\w-]+-hook/).some((part) => {
    const words = (part.match(/[^\s"'=]+/g) ?? []).map((word) =>
      word.replace(/^.*\/|\.(?:service|pid\)?)$/g, ""),
    );
    const has = (...any: readonly string[]): boolean => any.some((word) => words.includes(word));
    if (["echo", "logger", "printf"].includes(words[0] ?? "")) return false;
    if (has("lbctl")) return has("disable", "standby", "stop");
    const kills = has("kill", "pkill", "killall") && !/HUP|USR[12]| -[01] /.test(part);
    // A variable may stand for the server.
    const isNamed = has(...names) || (has("systemctl", "service") && part.includes("$"));
    return isNamed && (kills || has("stop", "graceful-stop", "quit"));
  });
}
