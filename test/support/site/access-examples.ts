/**
 * Configurations of nginx and httpd, with what a stranger gets of some files. One test reads them,
 * and another asks the real servers. `TOP` stands for the folder of the site, whose root is `www`.
 */
import { existsSync } from "node:fs";

/** `doubtful`: the configuration does not tell, and the real server keeps the stranger out. */
type Verdicts = Partial<Record<"open" | "closed" | "doubtful", readonly string[]>>;

export interface AccessExample extends Verdicts {
  readonly server: "nginx" | "httpd";
  readonly rules: string;
  /** Further files, such as included ones. */
  readonly files?: Readonly<Record<string, string>>;
}

const LOGIN = "auth_basic staff; auth_basic_user_file TOP/users;";
const BASIC = "AuthType Basic\nAuthName staff\nAuthUserFile TOP/users\n";
const USER = `${BASIC}Require valid-user`;
/** Each file is `PATH`, or `PATH URL` where the URL is not the path below `www`. */
const [PAGE, PAY] = ["www/page.html", "www/staff/pay.html"];
const STAFF_CLOSED = { open: [PAGE], closed: [PAY] } as const;

const site = (lines: string): string => `server { listen 80; root TOP/www; ${lines} }`;
const nginx = (
  rules: string,
  verdicts: Omit<AccessExample, "server" | "rules">,
): AccessExample => ({
  ...{ server: "nginx", rules: rules.includes("server {") ? rules : site(rules) },
  ...verdicts,
});
const httpd = (
  rules: string,
  verdicts: Omit<AccessExample, "server" | "rules">,
): AccessExample => ({
  ...{ server: "httpd", rules },
  ...verdicts,
});
const section = (head: string, lines: string): string =>
  `<${head}>\n${lines}\n</${head.split(" ")[0]}>\n`;
const inStaff = (lines: string): string => section("Directory TOP/www/staff", lines);
const OVERRIDING = section("Directory TOP/www", "AllowOverride All");

export const ACCESS_EXAMPLES: readonly AccessExample[] = [
  nginx(`location /staff/ { ${LOGIN} }`, STAFF_CLOSED),
  nginx("include TOP/conf/rules.d/*.conf;", {
    ...STAFF_CLOSED,
    files: { "conf/rules.d/a.conf": "location /staff { allow 10.0.0.0/8; deny all; }" },
  }),
  nginx("deny 10.1.1.1; location /staff/ { allow all; deny all; }", { open: [PAGE, PAY] }),
  nginx(`${LOGIN} ${site("location = /page.html { auth_basic off; }")}`, STAFF_CLOSED),
  nginx(`location /staff/ { ${LOGIN} } location ~* \\.PNG$ { expires 1d; }`, {
    open: ["www/staff/logo.png"],
    closed: [PAY],
  }),
  nginx(`location ^~ /staff/ { ${LOGIN} } location ~ \\.png$ { expires 1d; }`, {
    closed: ["www/staff/logo.png"],
  }),
  nginx(`location /staff/ { deny all; location ~ \\.css$ { allow all; } }`, {
    open: ["www/staff/a.css"],
    closed: [PAY],
  }),
  nginx("location ~/\\.(?!well-known) { return 404; }", {
    open: ["www/.well-known/a"],
    closed: ["www/.env"],
  }),
  nginx(`location /staff/ { satisfy any; allow 10.0.0.0/8; deny all; ${LOGIN} }`, STAFF_CLOSED),
  nginx(`location /staff/ { satisfy any; allow all; ${LOGIN} }`, { open: [PAY] }),
  nginx("location /staff/ { internal; }", STAFF_CLOSED),
  nginx("location /staff/ { auth_request /may; } location = /may { return 401; }", STAFF_CLOSED),
  nginx(`location /hr/ { alias TOP/hr/; ${LOGIN} } location /docs { root TOP; }`, {
    open: ["docs/a.html /docs/a.html"],
    closed: ["hr/a.html /hr/a.html"],
  }),
  nginx(`location ~ ^/hr/(.+)$ { alias TOP/hr/$1; deny all; }`, {
    closed: ["hr/a.html /hr/a.html"],
  }),
  nginx(`server { listen 80; root TOP/hosts/$server_port; location /staff/ { ${LOGIN} } }`, {
    open: ["hosts/80/page.html /page.html"],
    closed: ["hosts/80/staff/pay.html /staff/pay.html"],
  }),
  nginx("root TOP/www; server { listen 80; return 301 https://shop.test; }", { closed: [PAGE] }),
  nginx("location /staff/ { proxy_pass http://127.0.0.1:1; }", STAFF_CLOSED),
  nginx('location /staff/ { if ($arg_key != "open") { return 403; } }', {
    open: [PAGE],
    doubtful: [PAY],
  }),
  nginx("if ($uri ~ ^/staff/) { return 403; }", { open: [PAGE], doubtful: [PAY] }),
  nginx("if ($http_user_agent ~* (bot|spider)) { return 403; }", { open: [PAGE] }),
  nginx("location ~ \\.php$ { fastcgi_pass 127.0.0.1:1; }", { doubtful: ["www/config.php"] }),

  httpd(inStaff(USER), STAFF_CLOSED),
  httpd("IncludeOptional conf/rules.d/*.conf", {
    ...STAFF_CLOSED,
    files: { "conf/rules.d/a.conf": section("Location /staff", "Require ip 10.0.0.0/8") },
  }),
  httpd(section("Location /sta", "Require all denied"), { open: [PAY] }),
  httpd(`${inStaff(USER)}${section("Location /", "Require all granted")}`, { open: [PAY] }),
  httpd(`${inStaff(USER)}${section("Directory TOP/www", "Require all granted")}`, STAFF_CLOSED),
  httpd(section("Directory TOP/www/st*", "Require local"), STAFF_CLOSED),
  httpd(section('DirectoryMatch "/\\.git/"', "Require all denied"), {
    open: [PAGE],
    closed: ["www/.git/config"],
  }),
  httpd(section('FilesMatch "(?i)\\.(SQL|bak)$"', "Require all denied"), {
    open: [PAGE],
    closed: ["www/staff/dump.sql"],
  }),
  httpd(inStaff(section("Files pay.*", "Require all denied")), {
    open: ["www/pay.html", "www/staff/a.css"],
    closed: [PAY],
  }),
  httpd(inStaff(section("RequireAll", "Require all granted\nRequire not ip 10.1.1.1")), {
    open: [PAY],
  }),
  httpd(inStaff(section("RequireAll", `Require all granted\n${USER}`)), STAFF_CLOSED),
  httpd(inStaff(BASIC + section("LimitExcept GET", "Require valid-user")), { open: [PAY] }),
  httpd(inStaff("Order deny,allow\nDeny from all\nAllow from 10.0.0.0/8"), STAFF_CLOSED),
  httpd(inStaff(`${USER}\nAllow from all\nSatisfy any`), { open: [PAY] }),
  httpd(section("IfModule !mod_authz_core.c", inStaff("Deny from all")), { open: [PAY] }),
  httpd(OVERRIDING, { ...STAFF_CLOSED, files: { "www/staff/.htaccess": USER } }),
  httpd("", { open: [PAY], files: { "www/staff/.htaccess": USER } }),
  httpd(OVERRIDING, {
    ...STAFF_CLOSED,
    files: { "www/.htaccess": "RewriteEngine On\r\nRewriteRule ^staff/ - [F,L]\r\n" },
  }),
  httpd(
    section("VirtualHost *:80", `Define CLOSED staff\n${section("Location /${CLOSED}", USER)}`),
    {
      ...STAFF_CLOSED,
    },
  ),
  httpd(`Alias /hr TOP/hr\nAlias /docs TOP/docs\n${section("Directory TOP/hr", USER)}`, {
    open: [PAGE],
    closed: ["hr/a.html /hr/a.html", "docs/a.html /docs/a.html"],
  }),
  httpd("RedirectMatch 404 ^/staff/", STAFF_CLOSED),
  httpd("ProxyPass /page.html !\nProxyPass / http://127.0.0.1:1/", STAFF_CLOSED),
  httpd("RewriteEngine On\nRewriteCond %{REMOTE_ADDR} !^10\\.\nRewriteRule ^/staff/ - [F]", {
    open: [PAGE],
    doubtful: [PAY],
  }),
  httpd("RewriteEngine On\nRewriteCond %{HTTP_USER_AGENT} bot\nRewriteRule . - [F]", {
    open: [PAGE],
  }),
  httpd(inStaff(section(`If "! -R '10.0.0.0/8'"`, "Require all denied")), {
    open: [PAGE],
    doubtful: [PAY],
  }),
  httpd(section("FilesMatch \\.php$", 'SetHandler "proxy:fcgi://127.0.0.1:1"'), {
    doubtful: ["www/config.php"],
  }),
];

const MODULES = [
  ...["mpm_event", "authz_core", "authz_host", "authz_user", "authn_core", "authn_file"],
  ...["auth_basic", "access_compat", "alias", "rewrite", "proxy", "proxy_http", "proxy_fcgi"],
];

/** All files of an example by their paths below `TOP`. The main one is `conf/main.conf`. */
export function listExampleFiles(example: AccessExample, top: string): Record<string, string> {
  const folder = existsSync("/etc/httpd/modules") ? "/etc/httpd" : "/usr/lib/apache2";
  const modules = MODULES.map(
    (one) => `LoadModule ${one}_module ${folder}/modules/mod_${one}.so\n`,
  );
  const main =
    example.server === "nginx"
      ? `pid TOP/pid; events {} http { access_log off; ${example.rules} }`
      : `ServerRoot TOP\n${modules.join("")}PidFile TOP/pid\nErrorLog TOP/errors\nListen 80\n` +
        `ServerName shop.test\nUser nobody\nDocumentRoot TOP/www\n` +
        section("Directory /", "AllowOverride None\nRequire all denied") +
        section("Directory TOP/www", "Require all granted") +
        example.rules;
  const pages = listExpected(example).map(({ path }) => [path, "page"]);
  const all = { ...Object.fromEntries(pages), ...example.files, users: "", "conf/main.conf": main };
  return Object.fromEntries(
    Object.entries(all).map(([path, text]) => [path, String(text).replaceAll("TOP", top)]),
  );
}

export function listExpected(example: AccessExample) {
  return (["open", "closed", "doubtful"] as const).flatMap((verdict) =>
    (example[verdict] ?? []).map((words) => {
      const [path = "", url = path.replace(/^www/, "")] = words.split(" ");
      return { path, url, verdict };
    }),
  );
}

export function nameExample({ server, rules, files = {} }: AccessExample): string {
  return `${server}: ${[rules, ...Object.values(files)].join(" ").replace(/\s+/g, " ")}`;
}
