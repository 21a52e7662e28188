/**
 * Tells the site's files in the folder of `deploy --from` from the rest of a repository. A guess
 * only leaves a path out, which the plan reports, or refuses the folder.
 */
import { basename, dirname } from "node:path";
import { type FileScope, type FolderFault, isContent } from "../../agent/core/deployment/index.ts";
import { editDistance, isWithin, NOT_OF_A_SERVER } from "../../base/index.ts";
import { listFolder } from "../../linux/host-checks/index.ts";
import { SKIPPED_PATH } from "../inventory/inventory.ts";
import { lstatOf } from "./real-paths.ts";

/** The files by which Git and macOS keep a folder. */
const OF_CHECKOUT = /\/\.(?:git(?:attributes|ignore|keep|modules)|DS_Store)$/;
const ABOUT_REPOSITORY = /^(?:readme|licen[cs]e|copying|changelog|contributing)(?:$|[.-])|\.md$/i;
/** Hidden names that servers read. */
export const HIDDEN_OF_SITE = /^\.(?:ht|well-known$|user\.ini$)/;
const TOOL_FILE = /^(?:\w+file|(?:docker-)?compose\b.*|ansible\.cfg|.*\.sh)$/;
const TOOL_FOLDER =
  /^(?:docs?|scripts?|bin|tools|tests?|ci|examples?|ansible|roles|terraform|docker|deploy)$/;
/** Settings of servers and tools, which are no pages. */
const SETTINGS_FILE = /\.(?:conf|cfg|ini|env|ya?ml|toml|sql|tf|service)$/;
const SETTINGS_FOLDER =
  /^(?:etc|conf|conf\.d|nginx|httpd|apache2?|haproxy|keepalived|systemd|inventory|\w+_vars)$/;
/** Whatever a folder has for these places is meant as pages. */
const USUAL_ROOTS = ["/var/www", "/srv"];

/** `skip`: it is left out without a word. `beside`: it is left out, and reported. */
export type Verdict = "take" | "skip" | "beside" | { readonly fault: FolderFault };

/** A folder, and the site that gets it. */
export interface FolderPlace {
  readonly folder: string;
  /** The place where the folder belongs; "": it has full paths. */
  readonly to: string;
  /** True below the top of a work tree, where a repository keeps no tools of its own. */
  readonly isSubfolder: boolean;
  readonly scope: FileScope;
  /** The links that select a release. */
  readonly switches: readonly string[];
  /** The server's own folders, and the paths that its configuration names. */
  readonly own: readonly string[];
  readonly named: readonly string[];
  /** The paths that the last such folder has brought, or that this one's files refer to. */
  readonly needed: readonly string[];
}

type Kind = "folder" | "link" | "file";

/** Returns the verdict on an entry, by the path that it is to have. Its folder was taken. */
export function openJudge(place: FolderPlace): (path: string, kind: Kind) => Verdict {
  const { to, scope, switches, named, needed } = place;
  const tops = [...scope.trees, ...scope.shared, ...(scope.content ?? [])];
  const inside = [...tops, ...switches];
  const isInside = (path: string): boolean => inside.some((top) => isWithin(path, top));
  // To leave these out would deploy a part of the site as if it were all.
  const expected = [...named, ...(scope.content ?? []).map(dirname)]
    .filter((path) => !NOT_OF_A_SERVER.test(path))
    .concat(USUAL_ROOTS, needed)
    .filter((path) => !isInside(path));
  return (path, kind) => {
    if (SKIPPED_PATH.test(path) || OF_CHECKOUT.test(path)) return "skip";
    const [name, isAtTop] = [basename(path), dirname(path) === (to || "/")];
    if (isAtTop && isInside(to)) return judgeTop(path, kind, place);
    const isTop = tops.some((top) => isWithin(top, path)) && !isInside(dirname(path));
    // To skip it would make --prune remove all that it has.
    if (kind === "link" && isTop && !switches.includes(path)) return { fault: "linkAtTop" };
    if (isInside(path)) return "take";
    if (kind === "folder" && inside.some((top) => isWithin(top, path))) return "take";
    if (isAtTop && (name.startsWith(".") || ABOUT_REPOSITORY.test(name))) return "skip";
    if (isMisspelled(path, place) || isMisplaced(path, kind, place)) return { fault: "outside" };
    if (kind === "folder" && expected.some((one) => isWithin(one, path))) return "take";
    if (!expected.some((one) => isWithin(path, one))) return "beside";
    return kind === "folder" ? "take" : { fault: "outside" };
  };
}

/** The top of a folder that belongs inside the site may have a repository's own files. */
function judgeTop(path: string, kind: Kind, place: FolderPlace): Verdict {
  const { to, scope, isSubfolder, needed } = place;
  const name = basename(path);
  if (needed.some((one) => isWithin(one, path))) return "take";
  if (kind === "folder" && lstatOf(path) === null && repeatsPlace(name, place))
    return { fault: "nested" };
  const isPublic = isContent(scope, to);
  const isOfTools =
    kind === "folder"
      ? !isSubfolder && (TOOL_FOLDER.test(name) || (isPublic && SETTINGS_FOLDER.test(name)))
      : ABOUT_REPOSITORY.test(name) ||
        TOOL_FILE.test(name) ||
        (isPublic && SETTINGS_FILE.test(name));
  if (name.startsWith(".") ? HIDDEN_OF_SITE.test(name) : !isOfTools) return "take";
  // The site may have a part of that name, such as the pages' own scripts.
  const parts = kind === "folder" ? listFolder(inFolder(path, place)) : [""];
  return parts.some((one) => lstatOf(one ? `${path}/${one}` : path)) ? "take" : "beside";
}

/** True if the folder has its place once more, as `nginx` or `etc/nginx` with `/etc/nginx`. */
function repeatsPlace(name: string, { folder, to }: FolderPlace): boolean {
  const names = to.split("/");
  const at = names.indexOf(name);
  return at > 0 && lstatOf([folder, ...names.slice(at)].join("/")) !== null;
}

/** True if another spelling of the last name would lead into the site, as for `etc/ngnix`. */
function isMisspelled(path: string, place: FolderPlace): boolean {
  const parent = path.slice(0, path.lastIndexOf("/") + 1);
  const plain = (name: string) => name.toLowerCase().replace(/^apache2?$/, "httpd");
  return [...place.scope.trees, ...(place.scope.content ?? [])].some((top) => {
    if (!top.startsWith(parent)) return false;
    const [meant = "", ...rest] = top.slice(parent.length).split("/");
    const isNear = editDistance(plain(basename(path)), plain(meant)) <= (meant.length > 5 ? 2 : 1);
    return isNear && lstatOf(inFolder([path, ...rest].join("/"), place)) !== null;
  });
}

/** True for the server's folder or a part of it at the wrong level, such as `conf.d` at the top. */
function isMisplaced(path: string, kind: Kind, place: FolderPlace): boolean {
  const name = basename(path);
  if (
    dirname(path) !== (place.to || "/") ||
    (kind === "folder" ? TOOL_FOLDER : TOOL_FILE).test(name)
  )
    return false;
  return place.own.some((tree) => {
    const meant = name === basename(tree) ? tree : `${tree}/${name}`;
    const isThereToo = isWithin(meant, place.to) && lstatOf(inFolder(meant, place)) !== null;
    return lstatOf(meant) !== null && !isThereToo;
  });
}

function inFolder(path: string, { folder, to }: FolderPlace): string {
  return folder + path.slice(to.length);
}
