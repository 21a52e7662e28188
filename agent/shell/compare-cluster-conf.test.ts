import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type ComparedConfig, followsClusterConf } from "./compare-cluster-conf.ts";

const CONFIG: ComparedConfig = {
  clusterName: "webcluster",
  nodes: ["ip1", "ip2"].map((name, index) => ({ id: index + 1, name, addresses: [name] })),
  transport: "udpu",
  multicastGroup: null,
  port: 5405,
  tokenTimeoutMs: 1000,
  quorum: { isTwoNode: true, votesExpected: 1, waitsForAll: false, aloneAfterMs: 0 },
};
const CMAN = '<cman transport="udpu" two_node="1" expected_votes="1"/>';
const FILE = `<cluster name="webcluster" config_version="1">
  <clusternodes>
    <clusternode name="ip1" nodeid="1"/><clusternode name="ip2" nodeid="2"/>
  </clusternodes>
  ${CMAN}
</cluster>`;
const FENCING = '<fencedevices><fencedevice name="pcmk" agent="fence_pcmk"/></fencedevices>';

suite("an edit of cluster.conf", () => {
  const edits: readonly (readonly [what: string, from: string, to: string, isFollowed: boolean])[] =
    [
      ["the unicast line that is there already", CMAN, CMAN, true],
      ["another order", CMAN, "<cman two_node='1' transport='udpu' expected_votes='1' />", true],
      ["a raised version", 'config_version="1"', 'config_version="2"', true],
      ["a comment", CMAN, `<!-- unicast -->\r\n${CMAN}`, true],
      ["the sections that cman's ccs writes", CMAN, `${CMAN}<fence_daemon/>${FENCING}<rm/>`, true],
      ["the token timeout in use", CMAN, `${CMAN}<totem token="1000"/>`, true],
      ["another token timeout", CMAN, `${CMAN}<totem token="10000"/>`, false],
      ["multicast", '"udpu"', '"udp"', false],
      ["no transport, which means multicast", 'transport="udpu"', "", false],
      ["no two_node", 'two_node="1"', "", false],
      ["another node", '"ip2"', '"ip3"', false],
      ["one node less", '<clusternode name="ip2" nodeid="2"/>', "", false],
      ["a real fence device", CMAN, CMAN + FENCING.replace("fence_pcmk", "fence_ipmilan"), false],
      ["an unknown setting", CMAN, `${CMAN}<logging debug="on"/>`, false],
      ["a broken file", "</cluster>", "", false],
    ];
  for (const [what, from, to, isFollowed] of edits) {
    test(`${what} ${isFollowed ? "is what the cluster does" : "has no effect"}`, () => {
      assert.equal(followsClusterConf(CONFIG, FILE.replace(from, to)), isFollowed);
    });
  }
});
