/** The lab's files for httpd go: dnf brings its own. */
export const NEW_HOST = `rm -r /etc/httpd /etc/nginx /etc/haproxy
  echo '127.0.0.1 localhost' >/etc/hosts
  cp /packages/lb-cluster-[0-9]*.rpm /root/
  nmcli connection add type ethernet con-name eth0 ifname eth0 ipv6.method link-local \\
    ipv4.method manual ipv4.addresses "$(cat /etc/lab-address)" ipv4.gateway 192.168.33.1
  nmcli connection up eth0`;
