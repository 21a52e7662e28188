import assert from "node:assert/strict";
import { childOf, DEPTH_MAX, readXml, type XmlElement } from "./read-xml.ts";

function readLeniently(document: string): XmlElement {
  const read = readXml(document, "lenient");
  return read.kind === "document" ? read.root : assert.fail(read.reason);
}

suite("reading XML", () => {
  for (const mode of ["strict", "lenient"] as const) {
    test(`${mode}: elements have their attributes, own text, children and line`, () => {
      const document = `<?xml version="1.0"?><!-- <b>
        --><a one="1 &gt; 0" two='"&quot;'>x&#65;&#x42;&amp;<![CDATA[<raw>&]]><b>y</b> </a>`;
      const read = readXml(document, mode);
      assert.ok(read.kind === "document");
      const { attributes, text, line } = read.root;
      assert.deepEqual({ ...attributes }, { one: "1 > 0", two: '""' });
      assert.deepEqual([text, line, childOf(read.root, "b")?.text], ["xAB&<raw>& ", 2, "y"]);
    });

    const broken = ["", "text", "<a>", "<a></b>", "<a><b></a>", "<a/><b/>", "</a>", "<a/></b>"];
    for (const document of [...broken, "<a b=c/>", "<a b></a>", "<a", "<a><", "<a/><!--"]) {
      test(`${mode}: the broken structure of "${document}" is refused`, () => {
        assert.equal(readXml(document, mode).kind, "refused");
      });
    }

    test(`${mode}: nesting beyond the limit is refused`, () => {
      const nested = (depth: number): string => "<a>".repeat(depth) + "</a>".repeat(depth);
      assert.equal(readXml(nested(DEPTH_MAX), mode).kind, "document");
      assert.equal(readXml(nested(DEPTH_MAX + 1), mode).kind, "refused");
    });
  }

  const SLOPPY: readonly (readonly [document: string, text: string, value?: string])[] = [
    ['1 < 2 & more\n<?xml version="1.0"?><a>x</a>', "x"],
    ['\n<?xml version="1.0" ?>\n<a>x</a>', "x"],
    ["<?xml version=1.0?><a>x</a>", "x"],
    ["<a>x</a>done & gone", "x"],
    ['<!DOCTYPE a SYSTEM "ra-api-1.dtd"><a>x</a>', "x"],
    ['<!DOCTYPE a [<!ENTITY e "y">]><a>&e;</a>', "&e;"],
    ["<a>&nbsp;&#0;</a>", "&nbsp;&#0;"],
    ['<a v="2>&1">R & D<b/>; &&amp;</a>', "R & D; &&", "2>&1"],
    ['<a v="<name>">x</a>', "x", "<name>"],
    ['<a v="1" v="2">x</a>', "x", "2"],
    ["<a>x<!-- use --force\n--->y</a>", "xy"],
    ["<a>[[x]]> \u001b</a>", "[[x]]> \u001b"],
  ];
  for (const [document, text, value] of SLOPPY) {
    test(`only the lenient mode reads ${JSON.stringify(document)}`, () => {
      const root = readLeniently(document);
      assert.deepEqual([root.text, root.attributes["v"]], [text, value]);
      assert.equal(readXml(document, "strict").kind, "refused");
    });
  }
});
