// A day in words, for the lines of the judge.

import type { Application } from "./application.ts";
import type { Route } from "./compose-site.ts";
import type { PlayedDay } from "./play-day.ts";

/** The site and its day in one line. */
export function describeDay({ world: { site, fault }, crowds }: PlayedDay): string {
  const { server, visitGapMs, weight, addressCount, nights, routes, hasAllowList } = site;
  const spanOf = (span: readonly number[]): string => span.map(seconds).join(" to ");
  return [
    `${server}, a visit every ${seconds(visitGapMs / weight)} from ${addressCount} addresses`,
    ...(hasAllowList ? ["an allow list"] : []),
    ...describeApplication(site.application),
    ...nights.map((night) => `night ${spanOf(night)}`),
    routes.map(describeRoute).join(" "),
    crowds.join(", "),
    ...(fault ? [`${fault.name} ${spanOf(fault.span)}`] : []),
  ].join("; ");
}

export function seconds(ms: number): string {
  return `${Number((ms / 1000).toFixed(Math.abs(ms) < 1000 ? 2 : 0))} s`;
}

function describeApplication({ login, hasIds, ownPaths }: Application): readonly string[] {
  return [
    ...(login ? [`${login.status} without login${login.isRootPublic ? ", except at /" : ""}`] : []),
    ...(login?.lockedStatus ? ["a lock-out"] : []),
    ...(hasIds ? ["ids in URLs"] : []),
    ...(ownPaths.length > 0 ? [`own paths ${ownPaths.join(" ")}`] : []),
  ];
}

function describeRoute({ path, isNamed, isExact }: Route): string {
  if (!isNamed) return `(${path})`;
  return isExact ? `=${path}` : path;
}
