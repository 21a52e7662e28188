import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { placeFirst, withFile } from "./complaints.ts";

suite("what a server says of its configuration", () => {
  const rows = [
    [
      "AH00526: Syntax error on line 3 of /etc/httpd/a.conf:; Invalid command 'Foo', perhaps",
      "/etc/httpd/a.conf:3: Invalid command 'Foo', perhaps",
    ],
    [
      '[emerg] unknown directive "foo" in /etc/nginx/nginx.conf:3',
      '/etc/nginx/nginx.conf:3: unknown directive "foo"',
    ],
    [
      "config : parsing [/etc/haproxy/haproxy.cfg:6] : unknown keyword 'foo' in 'frontend' section",
      "/etc/haproxy/haproxy.cfg:6: unknown keyword 'foo' in 'frontend' section",
    ],
    [
      "config : Parsing [/etc/haproxy/haproxy.cfg:61]: proxy 'a' has the same name as another",
      "/etc/haproxy/haproxy.cfg:61: proxy 'a' has the same name as another",
    ],
    [
      '[emerg] cannot load certificate "/a.crt": BIO_new_file() failed (SSL: error:80000002:' +
        "system library::No such file or directory:calling fopen(/a.crt, r) error:10000080:" +
        "BIO routines::no such file)",
      'cannot load certificate "/a.crt": No such file or directory',
    ],
    [
      '[emerg] cannot load certificate "/a.crt": BIO_new_file() failed (SSL: error:02001002:' +
        "system library:fopen:No such file or directory:fopen('/a.crt','r'))",
      'cannot load certificate "/a.crt": No such file or directory',
    ],
    [
      '[emerg] SSL_CTX_use_PrivateKey("/a.key") failed (SSL: error:05800074:' +
        "x509 certificate routines::key values mismatch)",
      'key "/a.key": key values mismatch',
    ],
    ["AH00534: apache2: Configuration error: No MPM loaded.", null],
    ["[emerg] bind() to 192.0.2.1:80 failed (99: Cannot assign requested address)", null],
  ] as const;
  for (const [said, told] of rows) {
    test(said, () => assert.equal(placeFirst(said), told ?? said));
  }

  test("the file is named once", () => {
    assert.equal(withFile("/etc/x.conf", "/etc/y.conf:3: no"), "/etc/y.conf:3: no");
    assert.equal(withFile("/etc/x.conf", "No MPM loaded"), "/etc/x.conf: No MPM loaded");
  });
});
