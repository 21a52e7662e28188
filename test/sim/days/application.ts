// The application behind a generated site: its login, its URLs, and the requests that have effects.

import type { Dice } from "../dice.ts";
import type { Route, Site } from "./compose-site.ts";

/** The last part of the paths in `service-watch-paths`. They are public, and use the database. */
const HEALTH = "health";
/** A request for one of these does something. No list of words finds them all. */
const TASKS = ["/sendReminders.php", "/gate/open", "/ticket", "/like/42", "/statistics"] as const;

/** How the application treats requests without credentials. It needs no database for that. */
export interface Login {
  readonly status: 302 | 401 | 403;
  readonly isRootPublic: boolean;
  /** The status of all requests from a host that has been refused too often; null: no lock-out. */
  readonly lockedStatus: 403 | 429 | null;
}

export interface Application {
  readonly login: Login | null;
  /** True if every URL of a visitor has an id, so that hardly any is requested twice. */
  readonly hasIds: boolean;
  /** True if one gateway is the only client. */
  readonly hasGateway: boolean;
  /** The operator's `service-watch-paths`. */
  readonly ownPaths: readonly string[];
}

export const PLAIN: Application = { login: null, hasIds: false, hasGateway: false, ownPaths: [] };

/** Puts an application behind a plain site. */
export function addApplication(site: Site, dice: Dice): Site {
  const hasGateway = dice.happens(120);
  const tenants = site.routes.filter(({ kind }) => kind === "pages");
  const application = {
    login: dice.happens(300) ? composeLogin(dice) : null,
    hasIds: dice.happens(hasGateway ? 750 : 200),
    hasGateway,
    ownPaths: dice.happens(120) ? tenants.map(({ path }) => path + HEALTH) : [],
  };
  const gateway = {
    ...{ addressCount: 1, weight: 1, nights: [] },
    visitGapMs: dice.pick([200, 1000, 4000]),
  };
  const routes = [...site.routes, ...composeEffects(site.routes[0], dice)] as const;
  return { ...site, ...(hasGateway && gateway), application, routes };
}

/** True if the application gives this path only to clients with credentials. */
export function needsLogin({ login, ownPaths }: Application, path: string): boolean {
  return login !== null && !ownPaths.includes(path) && !(login.isRootPublic && path === "/");
}

function composeLogin(dice: Dice): Login {
  const status = dice.pick([302, 302, 401, 403] as const);
  const locksOut = status !== 302 && dice.happens(600);
  const lockedStatus = locksOut ? dice.pick([403, 429] as const) : null;
  return { status, isRootPublic: dice.happens(500), lockedStatus };
}

/** A private link that is good for a few downloads, and a task that a request starts. */
function composeEffects(main: Route, dice: Dice): readonly Route[] {
  const effect = { ...main, kind: "effect", isNamed: false } as const;
  const link = { ...effect, path: `/d/k${dice.hex(dice.pick([7, 14]))}` };
  const isNamed = dice.happens(500);
  const task = { ...effect, path: dice.pick(TASKS), isNamed };
  const exact = isNamed && dice.happens(500) ? { isExact: true as const } : {};
  return [
    ...(dice.happens(350) ? [link] : []),
    ...(dice.happens(350) ? [{ ...task, ...exact }] : []),
  ];
}
