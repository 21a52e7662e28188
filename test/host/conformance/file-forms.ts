/**
 * Configuration files in the forms that the servers' manuals allow. `@` stands for a folder with
 * `tls/site.{crt,key,pem}`, the same as `tls/other.*`, and `tls/locked.key` (pass phrase: words).
 */
import { readFileSync } from "node:fs";
import { listFolder } from "../../../linux/host-checks/index.ts";
import { modulesLines } from "./httpd.ts";

/** One form. `runs`: the server starts with it. The first file is the main one. */
export interface FileForm {
  readonly server: "haproxy" | "nginx" | "httpd";
  readonly name: string;
  /** Null: depends on the build, or on the limit of open files. */
  readonly runs: boolean | null;
  readonly files: Readonly<Record<string, string>>;
  /** Further words of the server's command line. */
  readonly options?: string;
  /** A certificate that the server loads, so that the nodes have to compare it. */
  readonly loads?: string;
}

type More = Partial<Pick<FileForm, "files" | "options" | "loads">>;
type Row = readonly [name: string, runs: boolean, text: string, more?: More];

const PEM = { loads: "tls/site.pem" };
const CRT = { loads: "tls/site.crt" };
const ABSENT = "10.9.9.9";

/** A line `--` separates the global section from the rest of the frontend. */
const HAPROXY: readonly Row[] = [
  [
    "a key beside its certificate",
    true,
    "ssl-load-extra-del-ext\n--\nbind :443 ssl crt @/tls/site.crt",
    CRT,
  ],
  [
    "paths from the file's folder",
    true,
    "default-path config\n--\nbind :443 ssl crt tls/site.pem",
    PEM,
  ],
  [
    "paths from an origin",
    true,
    "default-path origin @\ncrt-base tls\n--\nbind :443 ssl crt site.pem",
    PEM,
  ],
  ["paths from -C", true, "--\nbind :443 ssl crt tls/site.pem", { ...PEM, options: "-C @" }],
  [
    "presetenv",
    true,
    'presetenv D @/tls\npresetenv D /no\n--\nbind :443 ssl crt "${D}/site.pem"',
    PEM,
  ],
  ["a variable's default", true, '--\nbind :443 ssl crt "${D-@/tls}/site.pem"', PEM],
  [
    "a variable of several words",
    true,
    'setenv W "ssl crt @/tls/site.pem"\n--\nbind :443 "${W[*]}"',
    PEM,
  ],
  [
    "a list of certificates",
    true,
    "--\nbind :443 ssl crt-list @/list",
    { ...PEM, files: { list: "# all\n@/tls/site.pem [alpn h2] a.example\n" } },
  ],
  [
    "a false condition",
    true,
    `--\n.if defined(STAGING)\nbind ${ABSENT}:443 ssl crt /no.pem\n.endif`,
  ],
  ["a true condition", false, `setenv A b\n--\n.if streq("$A",b) # why\nbind ${ABSENT}:81\n.endif`],
  [
    "nested conditions",
    true,
    `--\n.if version_before(1.0)\n.if 1\nbind ${ABSENT}:81\n.endif\n.elif feature(OPENSSL)\n` +
      `bind :443 ssl crt @/tls/site.pem\n.else\nbind ${ABSENT}:82\n.endif`,
    PEM,
  ],
  ["a disabled frontend", true, `--\nfrontend old\ndisabled\nbind ${ABSENT}:8443`],
  ["disabled by defaults", true, `--\ndefaults\ndisabled\nfrontend old\nbind ${ABSENT}:81`],
  [
    "enabled against defaults",
    false,
    `--\ndefaults\ndisabled\nfrontend new\nbind ${ABSENT}:81\nenabled`,
  ],
  [
    "a further -f",
    true,
    "--",
    {
      ...PEM,
      options: "-f @/d",
      files: { "d/a.cfg": "frontend a\nbind :443 ssl crt @/tls/site.pem\n" },
    },
  ],
  [
    "a further file that cannot listen",
    false,
    "--",
    { options: "-- @/a", files: { a: `frontend a\nbind ${ABSENT}:81\n` } },
  ],
  ["a chroot that is missing", false, "chroot @/jail\n--"],
  [
    "a key with a pass phrase",
    false,
    "ssl-load-extra-del-ext\n--\nbind :443 ssl crt @/tls/locked.crt",
  ],
];

const NGINX_TLS = "listen 443 ssl; ssl_certificate tls/site.crt; ssl_certificate_key";
const NGINX: readonly Row[] = [
  [
    "a status page behind the PROXY protocol",
    true,
    "server { listen 80; } server { listen 8080 proxy_protocol; location = /st { stub_status; } }",
  ],
  [
    "a status page behind a closed default",
    true,
    "server { listen 80 default_server; return 444; } " +
      "server { listen 80; server_name *.shop.example; location = /st { stub_status; } }",
  ],
  [
    "an absent address under a wildcard",
    true,
    `server { listen 80; } server { listen ${ABSENT}:80; }`,
  ],
  ["an absent address", false, `server { listen ${ABSENT}:80; }`],
  ["a range of ports", true, "server { listen 8000-8002; }"],
  [
    "a key of the outer block",
    true,
    "ssl_certificate_key tls/site.key; server { listen 443 ssl; ssl_certificate tls/site.crt; }",
    CRT,
  ],
  [
    "an unused outer certificate",
    true,
    `ssl_certificate no.crt; ssl_certificate_key no.key; server { ${NGINX_TLS} tls/site.key; }`,
    CRT,
  ],
  ["another certificate's key", false, `server { ${NGINX_TLS} tls/other.key; }`],
  ["a key with a pass phrase", false, `server { ${NGINX_TLS} tls/locked.key; }`],
  [
    "a file of pass phrases",
    true,
    `ssl_password_file pw; server { ${NGINX_TLS} tls/locked.key; }`,
    { files: { pw: "words\n" } },
  ],
];

const site = (lines: string) =>
  `Listen 8443\n<VirtualHost *:8443>\nSSLEngine on\n${lines}\n</VirtualHost>`;
const pair = (key: string) =>
  `SSLCertificateFile tls/site.crt\nSSLCertificateKeyFile tls/${key}.key`;
const LOCKED = site(pair("locked"));
const BODY = site(pair("$key")).replaceAll("8443", "$port");
const MACRO = `<Macro Site $port $key>\n${BODY}\n</Macro>`;
const HTTPD: readonly Row[] = [
  ["a key with a pass phrase", false, LOCKED],
  [
    "a program that prints the pass phrase",
    true,
    `SSLPassPhraseDialog exec:@/say\n${LOCKED}`,
    { files: { say: "#!/bin/sh\necho words\n" } },
  ],
  ["another certificate's key", false, site(pair("other"))],
  [
    "a certificate that only the host completes",
    true,
    `SSLCertificateFile tls/site.crt\n${site("SSLCertificateKeyFile tls/site.key")}`,
    CRT,
  ],
  ["a host without SSLEngine", true, `<VirtualHost *:80>\n${pair("other")}\n</VirtualHost>`],
  ["a false IfVersion", true, `<IfVersion < 2.4>\nListen ${ABSENT}:81\n</IfVersion>`],
  ["a true IfVersion", false, `<IfVersion >= 2.4>\nListen ${ABSENT}:81\n</IfVersion>`],
  [
    "a false IfFile",
    true,
    `<IfFile tls/no.crt>\n${site("SSLCertificateFile tls/no.crt")}\n</IfFile>`,
  ],
  ["a false IfDirective", true, `<IfDirective NoSuch>\nListen ${ABSENT}:81\n</IfDirective>`],
  ["IfDefine before its Define", true, `<IfDefine A>\nListen ${ABSENT}:81\n</IfDefine>\nDefine A`],
  [
    "a variable that is defined twice",
    true,
    `Define K site\n${site(pair("${K}"))}\nDefine K other`,
    CRT,
  ],
  ["a macro for a host", true, `${MACRO}\nUse Site 8443 site\nUse Site 8444 site`, CRT],
  ["a macro with a wrong key", false, `${MACRO}\nUse Site 8443 other`],
  [
    "a macro inside a host",
    true,
    `<Macro Tls>\n${pair("site")}\n</Macro>\n${site("Use Tls")}`,
    CRT,
  ],
];

function haproxyFile(text: string): string {
  const [global, rest] = text.split("--");
  const defaults = "mode http\ntimeout connect 5s\ntimeout client 30s\ntimeout server 30s";
  return `global\n${global}defaults\n${defaults}\nfrontend web\nbind :80${rest}\n`;
}

function nginxFile(text: string): string {
  return `pid @/pid; error_log @/log; events {} http { access_log off; ${text} }\n`;
}

function httpdFile(text: string): string {
  const modules = modulesLines("mpm_event", "authz_core", "unixd", "ssl", "macro", "version");
  const places = "ServerRoot @\nPidFile @/pid\nErrorLog @/log\nDefaultRuntimeDir @";
  return `${modules}\n${places}\nServerName a.example\nListen 80\n${text}\n`;
}

function formsOf(server: FileForm["server"], rows: readonly Row[], wrap: (text: string) => string) {
  return rows.map(([name, runs, text, more]): FileForm => {
    return { server, name, runs, ...more, files: { main: wrap(text), ...more?.files } };
  });
}

export const OWN_FORMS: readonly FileForm[] = [
  ...formsOf("haproxy", HAPROXY, haproxyFile),
  ...formsOf("nginx", NGINX, nginxFile),
  ...formsOf("httpd", HTTPD, httpdFile),
];

/** The files that Debian's packages bring. They name addresses of others: use them cut off. */
export function listPackagedForms(): readonly FileForm[] {
  const read = (path: string): string => readFileSync(path, "utf8");
  const form = (server: FileForm["server"], name: string, main: string): FileForm => {
    const runs = /wurfl|content-sw|http_proxy/.test(name) ? null : true;
    return { server, name, runs, files: { main } };
  };
  const examples = "/usr/share/doc/haproxy/examples";
  const nginxSite = read("/etc/nginx/sites-available/default");
  const nginxTls = nginxSite
    .replace(/# (listen .*443)/g, "$1")
    .replace(/# include snippets\/snake/, "include /etc/nginx/snippets/snake");
  const debian = "Include /etc/apache2/apache2.conf\nErrorLog @/log\n";
  const debianTls = `${debian}${modulesLines("socache_shmcb", "ssl")}
Include /etc/apache2/mods-available/ssl.conf
Listen 443
Include /etc/apache2/sites-available/default-ssl.conf\n`;
  return [
    ...[
      "/etc/haproxy/haproxy.cfg",
      ...listFolder(examples).map((name) => `${examples}/${name}`),
    ].map((path) => form("haproxy", path, read(path).replace("/var/empty", "@"))),
    form("nginx", "nginx.conf", read("/etc/nginx/nginx.conf").replaceAll("/var/log/nginx", "@")),
    form("nginx", "the default site with its lines for TLS", nginxFile(`${nginxTls}\n`)),
    form("httpd", "apache2.conf", debian),
    form("httpd", "default-ssl.conf", debianTls),
  ];
}
