/** Recognizes requests that a server answers without its application. */

const EXTENSIONS = new Set(
  `css js mjs map wasm png jpg jpeg gif svg svgz ico webp avif bmp woff woff2 ttf otf eot mp3 mp4
  m4s ogg wav webm pdf txt zip gz bin webmanifest`.split(/\s+/),
);
const WORDS = "static|assets?|media|images?|img|css|js|fonts|files|cdn";
const [FOLDER, BACKEND] = [
  new RegExp(`^/(?:${WORDS})/`),
  new RegExp(`(?:^|[^a-z])(?:${WORDS})(?![a-z])`, "i"),
];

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

/** True if the client has got what it asked for, which a redirect is not. */
export function isSuccess(status: number): boolean {
  return (status >= 200 && status < 300) || status === 304;
}
