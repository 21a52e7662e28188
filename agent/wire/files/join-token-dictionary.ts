/**
 * A typical `cluster.yaml`, as the dictionary for compressing join tokens: the more of it a file
 * repeats, the shorter its token. It is part of the format `lbc2` and must never change, even when
 * the file does, because both hosts need the same bytes.
 */
export const JOIN_TOKEN_DICTIONARY = `\
# What the two nodes of this cluster need before they can talk. The same bytes have to be on
# both hosts: nodes with different files do not take over from each other. After an edit,
# copy the file to the other host and restart lb-agent on both.
name: "webcluster"
# One address for each link, in the same order on both nodes; at most two links.
nodes:
  - id: 1
    name: "ip1"
    addresses: ["192.168.33.18"]
  - id: 2
    name: "ip2"
    addresses: ["192.168.33.19"]
# udpu: unicast, passes everywhere; udp: multicast.
transport: udpu
# UDP port of the tokens; messages use the next one. Both have to be open between the nodes.
port: 5405
# fast (token 200 ms), lan (1000 ms) or vm (5000 ms: survives snapshots and live migration).
profile: lan
# A node that was not heard for this long is lost.
token_timeout_ms: 1000
quorum:
  # With two_node one vote is enough, so that the node that is left goes on.
  two_node: 1
  expected_votes: 1
  # 1: a node that starts waits for its peer, for ever or until \`lbctl quorum unblock\`.
  wait_for_all: 0
  # With wait_for_all 0: how long a node that starts alone waits for its peer before it
  # starts resources alone. 0: not at all (CMAN_QUORUM_TIMEOUT=0), which risks two active
  # nodes when both start while the network between them is down.
  quorum_timeout_ms: 5000
`;
