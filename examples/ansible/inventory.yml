# The two hosts of the pair. The nodes are called by their host names.
lb_cluster:
  hosts:
    ip1:
      ansible_host: 192.168.33.18
    ip2:
      ansible_host: 192.168.33.19
  vars:
    ansible_user: root
    lb_cluster_packages:
      - packages/lb-cluster-0.10.0-1.noarch.rpm
    lb_cluster_address: 192.168.33.20
