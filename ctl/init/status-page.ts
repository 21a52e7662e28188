/** The status page that `init` adds. See docs/reference/init.md#the-status-page-of-httpd. */

/**
 * Lines for the page's virtual host. They leave only the counters, because the full page lists the
 * clients with their requests, and the listener inherits the main server's documents. An `<If>` is
 * merged after all other sections, so no `Require` elsewhere replaces it. httpd's own proxy adds
 * the header, and a cache would answer clients before any rule is applied.
 */
export const STATUS_GUARD: readonly string[] = [
  '<If "%{THE_REQUEST} !~ m,^GET /server-status[?]auto , || -n %{HTTP:X-Forwarded-Server}">',
  "  Require all denied",
  "  <IfModule access_compat_module>",
  "    Satisfy All",
  "  </IfModule>",
  "</If>",
  "<IfModule cache_module>",
  "  CacheDisable /",
  "</IfModule>",
  "<IfModule proxy_module>",
  "  ProxyStatus Off",
  "</IfModule>",
];

/** With these, a client's request through httpd's proxy looks like one from the host itself. */
const UNMARKED_PROXY = /^[ \t]*(?:ProxyRequests[ \t]+"?On|ProxyAddHeaders[ \t]+"?Off)\b/im;
/** A line that shows the full page once mod_status is loaded. */
const DORMANT_PAGE = /^[ \t]*\w*(?:Handler|Type)[ \t].*(?:server|httpd)-status\b/im;
/** A line that lets a `.htaccess` file do that. */
const OVERRIDE = /^[ \t]*AllowOverride(?:List)?[ \t].*\b(?:All|FileInfo|(?:Set|Add)Handler)\b/im;

/** It needs no module that the server has not loaded, except for the one that it loads itself. */
export function renderStatusPage(place: string, file: string): string {
  const modules = file.startsWith("/etc/apache2/") ? "/usr/lib/apache2/modules" : "modules";
  return `# Written by lbctl init: the status page that the cluster reads. It shows only counters.
<IfModule !status_module>
  LoadModule status_module ${modules}/mod_status.so
</IfModule>
Listen ${place}
<VirtualHost ${place}>
  ServerName localhost
  <IfModule remoteip_module>
    RemoteIPProxyProtocol Off
  </IfModule>
  <Location "/server-status">
    <IfModule proxy_module>
      ProxyPass "!"
    </IfModule>
    SetHandler server-status
    Require all granted
  </Location>
${STATUS_GUARD.map((line) => `  ${line}`).join("\n")}
</VirtualHost>
`;
}

/** The line of a configuration by which a new page would reach others; null: there is none. */
export function findOpeningLine(config: string, hasStatusModule: boolean): string | null {
  const patterns = [UNMARKED_PROXY, ...(hasStatusModule ? [] : [DORMANT_PAGE, OVERRIDE])];
  return patterns.flatMap((pattern) => pattern.exec(config)?.[0].trim() ?? [])[0] ?? null;
}

/** True if a file has a status page on a listener of its own at this port. */
export function hasStatusPage(text: string, port: number): boolean {
  return new RegExp(
    `^\\s*<VirtualHost 127\\.0\\.0\\.1:${port}>[^]*^\\s*SetHandler\\s+server-status`,
    "im",
  ).test(text);
}
