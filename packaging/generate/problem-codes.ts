const NOT_THERE = "the thing that is named does not exist";
const OTHER_KIND = "the id belongs to another kind of thing";
const TWICE = "the same thing exists already, or is named twice";
const NO_MEMBERS = "a group needs at least one member";

/**
 * Stable codes of refused input, with what each means to people. Programs read the code, which
 * stays the same from release to release; docs/reference/codes.md is made from this table.
 */
export const PROBLEM_CODES: Readonly<Record<string, string>> = {
  "agent-refused":
    "the resource agent's own check on this node refused the parameters; `--force` skips it",
  "already-exists": "the id or name is taken",
  "bad-agent": "an agent name does not have a form such as ocf:heartbeat:apache",
  "bad-authkey": "authkey is damaged or too short",
  "bad-cluster-file": "cluster.yaml holds a member or value that is not understood",
  "bad-date": "a date, a duration or a calendar field is not valid, or out of its bounds",
  "bad-id": "an id is not letters, digits, `.`, `_`, `-`, beginning with a letter or `_`",
  "bad-name": "a name of an option or attribute cannot be stored",
  "bad-node-map": "`--map` names a node that the document or the cluster does not have",
  "bad-old-config": "a file of another cluster manager, or a value in it, cannot be read",
  "bad-parameter": "a parameter's value is not of the type that the agent's metadata says",
  "bad-pattern": "a pattern is not a regular expression",
  "bad-place": "`before` or `after` does not name a member of the group",
  "bad-resource": "this cannot be done with a resource of this kind",
  "bad-rule": "a rule without conditions, or with one that is meaningless in that place",
  "bad-score": "a score is not an integer within ±1000000 or ±INFINITY",
  "bad-token": "the line given to `cluster join` is damaged or incomplete",
  "bad-value": "a value is not of the type expected there",
  "bad-xml": "the file is not well-formed XML, has a document type, or is too long or too deep",
  "cannot-clone": "a clone holds one resource or group, which must not belong to another",
  "cannot-group": "the resource is cloned by itself; unclone it before it goes into a group",
  "damaged-cib": "a stored or received configuration does not have the expected shape",
  "duplicate-constraint": TWICE,
  "duplicate-id": TWICE,
  "duplicate-node": TWICE,
  "duplicate-operation": "two operations of the resource have the same name and interval",
  "empty-group": NO_MEMBERS,
  "empty-value": "a value is empty where one is needed",
  "exposed-authkey":
    "authkey can be read by others (expected mode 0400), or belongs to somebody else",
  "hidden-value":
    "a password or the like is `(hidden)`, which `lbctl` shows in its place; the file lost it",
  "in-a-clone": "a constraint names a resource inside a clone: name the clone",
  "lost-in-script":
    "a value has a character that Pacemaker 2.1 loses, so no pcs script can carry it",
  "missing-parameter": "a parameter that the agent requires is not given",
  "monitor-fails": "a new or changed monitor was tried and does not work; `--force` accepts it",
  "named-twice": TWICE,
  "no-address": "the name of a node has no address on this host",
  "no-cluster-file":
    "there is no cluster.yaml on this host: `lbctl cluster setup` or `join` writes it",
  "no-members": NO_MEMBERS,
  "no-such-constraint": NOT_THERE,
  "no-such-level": NOT_THERE,
  "no-such-node": NOT_THERE,
  "no-such-operation": NOT_THERE,
  "no-such-resource": NOT_THERE,
  "no-such-set": NOT_THERE,
  "no-such-alert": NOT_THERE,
  "no-such-recipient": NOT_THERE,
  "no-such-tag": NOT_THERE,
  "no-such-template": NOT_THERE,
  "node-needed": "the resource is not active on exactly one node: say which node is meant",
  "not-a-cib": "the XML is not a CIB, or a time given with it is not valid",
  "not-a-clone": OTHER_KIND,
  "not-a-device": OTHER_KIND,
  "not-a-group": OTHER_KIND,
  "not-a-node": "this host is not one of the nodes in cluster.yaml",
  "not-a-resource": OTHER_KIND,
  "not-in-group": "the resource is not a member of that group",
  "not-in-xml": "a value has a character that XML cannot hold",
  "order-loop": "the orders form a loop in which nothing could start",
  "parameter-in-use": "another resource, or a node itself, has the value that only one may have",
  "self-constraint": "a constraint of a resource with itself",
  "target-not-ready": "a resource would move to a node that could not start it; `--yes` moves it",
  "too-large": "the whole configuration is too large for one message",
  "too-many": "more resources, operations or constraints than the limits allow",
  "unknown-agent": NOT_THERE,
  "unknown-name": "no such property, meta attribute or option",
  "unknown-parameter": "the agent has no such parameter",
  "unknown-resource": NOT_THERE,
  "unmapped-node":
    "a node of the document is not in this cluster; `--map OLD=NEW` says which one it is",
  "value-too-long": "a value is longer than the limit",
};
