#!/bin/sh
# HAProxy runs on both hosts, the address alone moves. Run it once, on one host.
set -eu
virtual_ip=${virtual_ip:-192.168.33.20}
nic=${nic:-eth0}

# What is there already is left as it is, so that a second run changes nothing.
present=
for id in webserver virtual_ip; do
  if lbctl resource config "$id" >/dev/null 2>&1; then present="$present $id"; fi
done
if [ -n "$present" ]; then
  echo "nothing was changed, because there is already:$present"
  echo "to begin again: lbctl resource delete$present"
  exit 0
fi

lbctl resource defaults migration-threshold=1
lbctl resource create webserver ocf:lb:haproxy statusurl="http://127.0.0.1:8009/alive" \
  op monitor interval=10s clone interleave=true
lbctl resource meta webserver migration-threshold=10
lbctl resource create virtual_ip ocf:heartbeat:IPaddr2 \
  ip="$virtual_ip" nic="$nic" cidr_netmask=32 meta allow-migrate=true \
  op monitor interval=30s
lbctl constraint colocation add virtual_ip with webserver-clone INFINITY
lbctl constraint order webserver-clone then virtual_ip
