/** Recognizes requests that a server answers without its application, and long polls. */

const EXTENSIONS = new Set(
  `css js mjs map wasm png jpg jpeg gif svg svgz ico webp avif bmp woff woff2 ttf otf eot mp3 mp4
  m4s ogg wav webm pdf txt zip gz bin webmanifest`.split(/\s+/),
);
const WORDS = "static|assets?|media|images?|img|css|js|fonts|files|cdn";
const [FOLDER, BACKEND] = [
  new RegExp(`^/(?:${WORDS})/`),
  new RegExp(`(?:^|[^a-z])(?:${WORDS})(?![a-z])`, "i"),
];
const POLL = /poll(?:ing)?(?![a-z])|socket\.io|sockjs|comet|signalr|subscribe|\/xhr|\/sync\b/i;

/** True for a path, without its query, that looks like that of a static file. */
export function isStaticPath(path: string): boolean {
  return EXTENSIONS.has(path.slice(path.lastIndexOf(".") + 1).toLowerCase()) || FOLDER.test(path);
}

/** HAProxy counts no paths, so only the name of a backend can tell. */
export function isStaticBackend(name: string): boolean {
  return BACKEND.test(name);
}

/** True for a permanent redirect, such as that to HTTPS, and for a rejected request. */
export function isCheapStatus(status: number): boolean {
  return status === 301 || status === 308 || (status >= 400 && status < 500);
}

/** True for a path that is named like that of a long poll. */
export function isPollPath(path: string): boolean {
  return POLL.test(path);
}

/** True if the client has got the page itself, and no redirect. */
export function isDelivered(status: number): boolean {
  return (status >= 200 && status < 300) || status === 304;
}
