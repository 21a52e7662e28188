/** The most usual command lines, for the help of each command, with what they do. */
type Example = readonly [command: string, does: string];

/** Examples, keyed by the words of the command; those of `lbctl --help` have the key "". */
export const COMMAND_EXAMPLES: Readonly<Record<string, readonly Example[]>> = {
  "": [
    ["status", "what runs where, and what is wrong"],
    ["resource deploy", "test a changed configuration, and apply it on both hosts"],
    ["resource rollback", "go back to the deployment before"],
    ["certificate deploy", "put a new certificate in force on both hosts"],
    ["node standby ip1", "move everything away from ip1"],
    ["node unstandby ip1", "let ip1 serve again"],
    ["resource cleanup webserver", "forget its failures"],
    ["config backup /root/pair.backup", "save what a restore of the pair needs"],
  ],
  init: [
    ["init 192.0.2.20 --peer 192.0.2.19", "on the host that has the balancer"],
    ["init 192.0.2.20 --peer ip2 --server proxy", "the same for the unit proxy.service"],
    ["init 192.0.2.21", "later: one more address"],
    ["init --server nginx", "later: one more server"],
  ],
  join: [["join -", "on the second host; asks for the join secret that init has printed"]],
  backend: [
    ["backend", "list them, with their state on both hosts"],
    ["backend drain app1", "no new clients for the backends on the host app1"],
    ["backend disable shop/app1:8080 --wait", "no requests; wait for the open ones"],
    ["backend enable app1 --wait --health /health", "as soon as that page answers"],
  ],
  "certificate deploy": [["certificate deploy", "after replacing a certificate and its key"]],
  "certificate rollback": [["certificate rollback www.example.com", "back to the one before"]],
  "cluster setup": [["cluster setup webcluster ip1 ip2", "on the first host"]],
  "cluster join": [["cluster join -", "on the second host; asks for the join secret"]],
  "cluster stop": [["cluster stop --plan", "show what would move"]],
  "cluster import": [
    ["cluster import corosync.conf cib.xml --dry-run", "preview the import; changes nothing"],
  ],
  "resource create": [
    [
      "resource create virtual_ip ocf:heartbeat:IPaddr2 ip=192.0.2.10 cidr_netmask=24",
      "a virtual address",
    ],
    [
      "resource create webserver ocf:heartbeat:apache op monitor interval=30s clone",
      "httpd on both nodes",
    ],
  ],
  "resource update": [["resource update virtual_ip ip=192.0.2.11", "change the address"]],
  "resource deploy": [
    ["resource deploy", "put the files of this host on both, the standby first"],
    ["resource deploy webserver", "the same in a pair with several servers"],
    ["resource deploy --from site --prune", "deploy the files of the checkout ./site"],
    ["resource deploy --from . --to /etc/nginx", "deploy a checkout of the server's folder"],
  ],
  "resource rollback": [
    ["resource rollback", "undo the last deployment's changes of the configuration"],
    ["resource rollback --with-content /var/www/shop", "and those of the pages in that folder"],
  ],
  "resource move": [["resource move virtual_ip ip2", "move it to ip2"]],
  "resource ban": [["resource ban virtual_ip ip1 lifetime=PT1H", "keep it off ip1 for an hour"]],
  "resource cleanup": [["resource cleanup webserver", "let it run on every node again"]],
  "resource defaults": [
    ["resource defaults update resource-stickiness=100", "keep running resources where they are"],
  ],
  "resource describe": [["resource describe ocf:heartbeat:apache", "list its parameters"]],
  "constraint location": [
    ["constraint location virtual_ip prefers ip1=50", "run it on ip1 if possible"],
  ],
  "constraint colocation": [
    [
      "constraint colocation add virtual_ip with webserver-clone",
      "keep the address where the server runs",
    ],
  ],
  "constraint order": [
    ["constraint order webserver-clone then virtual_ip", "start the server first"],
  ],
  "node standby": [["node standby ip1 --wait", "returns when everything has moved"]],
  "node attribute": [["node attribute ip1 rack=7", "set an attribute for use in rules"]],
  "property set": [["property set maintenance-mode=true", "start, stop and move nothing"]],
  "stonith create": [
    [
      "stonith create ipmi-ip1 fence_ipmilan ip=192.0.2.18 username=fence pcmk_host_list=ip1",
      "switches ip1 off",
    ],
  ],
  "quorum device add": [
    ["quorum device add model etcd host=https://192.0.2.30", "let etcd decide in a split"],
  ],
  "alert create": [
    [
      "alert create id=mail path=mail options server=mail.example.com",
      "send mail when something fails",
    ],
  ],
  "alert recipient add": [
    ["alert recipient add mail value=ops@example.com", "add an address to send it to"],
  ],
  simulate: [
    ["simulate --node-down ip1", "what would happen if ip1 failed"],
    ["simulate cib.xml --standby ip1", "use a Pacemaker CIB file"],
  ],
  explain: [
    ["explain webserver --node ip2", "why it is not on ip2"],
    ["explain --last-failover", "what failed last, what was done, and how long it took"],
  ],
  metrics: [
    ["metrics --to /var/lib/prometheus/node-exporter/lb-cluster.prom", "for node_exporter"],
  ],
  timeline: [
    ["timeline --since 1h", "what happened in the last hour"],
    ["timeline --summary --since 30d", "the availability and the outages of a month"],
  ],
  config: [
    ["config backup /root/pair.backup", "save what a restore of the pair needs"],
    ["config restore 41", "undo every change made after number 41 of config history"],
  ],
  "config restore": [
    ["config restore 41 --plan", "what would stop, start and move"],
    ["config restore 41", "undo every change made after number 41"],
  ],
  "config diff": [["config diff 40 41", "show what change 41 did"]],
  "cib import": [["cib import cib.xml --dry-run", "show what would happen to each item"]],
  "cib export": [
    ["cib export --format pcs", "write a script that recreates the configuration on Pacemaker"],
  ],
  "is-active": [
    ["is-active --quiet && nightly-job", "in the crontab of both hosts: run it on the active one"],
    ["is-active 192.0.2.21", "ask about one address, where each host may hold one"],
  ],
  mon: [["mon -s --critical", "one line for a monitoring system"]],
  doctor: [
    ["doctor", "examine a pair that is running or already has its cluster.yaml"],
    ["doctor --peer 192.0.2.19", "before there is a cluster, on both hosts"],
    ["doctor --here --fix", "offer fixes for this host"],
  ],
  "drill run": [["drill run switchover", "on the passive node; the service comes back"]],
  "drill probe": [["drill probe http://192.0.2.10/ --for 1m", "from any machine"]],
  report: [["report --to problem.tar.gz", "collect everything needed to investigate a problem"]],
};
