import assert from "node:assert/strict";
import { setup, suite, teardown, test } from "mocha";
import { SiteFolder } from "../test/support/site/site-folder.ts";
import { readDirectives } from "./apache/directives.ts";
import { findApachePaths } from "./apache/site-paths.ts";
import { readHaproxySettings } from "./haproxy/settings.ts";
import { listHaproxyPaths } from "./haproxy/site-paths.ts";
import { parseNginxConfig } from "./nginx/read-config.ts";
import { findNginxPaths } from "./nginx/site-paths.ts";
import type { SitePath } from "./server-process/site-path.ts";

suite("the paths that a configuration names", () => {
  let site: SiteFolder;
  const show = (paths: readonly SitePath[]) =>
    paths.map(({ role, path, served }) => site.short(`${role} ${served ?? path}`));
  const apache = (text: string) => {
    site.put({ "httpd.conf": text });
    const files = [{ path: site.at("httpd.conf"), depth: 0, line: 0 }];
    const around = { modules: new Set<string>(), defines: new Map(), environment: {} };
    return show(findApachePaths(readDirectives(files, around), "/etc/httpd"));
  };
  const nginx = (text: string) =>
    show(
      findNginxPaths({ directives: parseNginxConfig(text), files: [], prefix: "/p", folder: "/f" }),
    );

  setup(() => {
    site = new SiteFolder();
  });
  teardown(() => site.remove());

  test("httpd: mod_jk, piped logs, mass hosting and unknown modules", () => {
    const found = apache(`JkWorkersFile conf/workers.properties
      CustomLog "|/usr/bin/rotatelogs -l /var/log/shop/%Y/access.log 86400" common
      VirtualDocumentRoot /srv/sites/%0/public
      MellonSPMetadataFile /etc/mellon/sp.xml
      SecAuditLog /etc/audit.txt
      Redirect /etc/passwd https://example.com/etc/passwd`);
    assert.deepEqual(found, [
      "data /etc/httpd/conf/workers.properties",
      "guessed /usr/bin/rotatelogs",
      "folder /var/log/shop",
      "variable-root /srv/sites/%0/public",
      "guessed /etc/mellon/sp.xml",
      "state /etc/audit.txt",
    ]);
  });

  test("httpd: a RewriteRule names a root only if httpd takes its target for a file", () => {
    const www = site.at("www");
    const found = apache(`RewriteRule ^/(news.*) ${www}/other/$1?a=b [L]
      RewriteRule ^/logo$ /usr/share/logo.png
      RewriteRule ^/a/(.*) /no-such-folder/$1
      RewriteRule ^/b/(.*) ${www}/b/$1 [L,R=301]
      RewriteRule ^/c/(.*) ${www}/c/$1 [passthrough]
      RewriteRule ^/d/(.*) /$1
      RewriteRule ^/e/(.*) http://backend/$1 [P]
      <Directory /srv>
        RewriteRule (.*) ${www}/f/$1
      </Directory>`);
    assert.deepEqual(found, ["variable-root www/other/$1", "guessed /usr/share/logo.png"]);
  });

  test("nginx: locations name no files, and serve only their part of a root", () => {
    const found = nginx(`server { ssl_certificate /etc/ssl/$ssl_server_name.pem;
      location /etc/passwd { deny all; } location /img/ { root /data; }
      location /app/ { root /srv/app; try_files $uri /index.html =404; }
      auth_jwt_key_file /etc/keys/jwt.json; }`);
    assert.deepEqual(found, [
      "certificate /etc/ssl/*.pem",
      "root /data/img/",
      "root /srv/app",
      "guessed /etc/keys/jwt.json",
    ]);
  });

  test("a virtual host that proxies every path serves no pages from its root", () => {
    const vhost = (more: string) =>
      apache(
        `<VirtualHost *:80>\nDocumentRoot /www\n${more}\nProxyPass / http://a/\n</VirtualHost>`,
      );
    const server = (more: string) =>
      nginx(`server { root /www; location / { proxy_pass http://a; } ${more} }`);
    for (const found of [vhost(""), server("")])
      assert.deepEqual(found, ["root /www/.well-known/"]);
    for (const found of [vhost("ProxyPass /img !"), server("location /img { }")])
      assert.deepEqual(found, ["root /www"]);
  });

  test("HAProxy: crt-store with its bases and aliases, pages, and unknown keywords", async () => {
    site.put({
      "haproxy.cfg": `global\n crt-base /tls\n 51degrees-data-file /etc/51.dat
        crt-store own\n crt-base /own\n key-base /keys\n load crt a.crt key a.key alias a
        crt-store\n load crt b.pem alias b
        frontend web\n bind :443 ssl crt @own/a crt b
        http-request return status 200 file /pages/up.html`,
    });
    const read = readHaproxySettings({ parameters: { conffile: site.at("haproxy.cfg") } });
    assert.ok(read.kind !== "refused");
    const paths = await listHaproxyPaths({ run: () => assert.fail() }, read.settings);
    assert.deepEqual(show(paths.filter(({ role }) => role !== "unit" && role !== "state")), [
      "config haproxy.cfg",
      ...["certificate /own/a.crt", "key /keys/a.key"],
      ...["certificate /tls/b.pem", "key /tls/b.pem.key"],
      "guessed /etc/51.dat",
      "data /pages/up.html",
    ]);
  });
});
