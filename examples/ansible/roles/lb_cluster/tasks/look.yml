- name: Look whether the host is in a cluster
  ansible.builtin.stat:
    path: /etc/lb-cluster/cluster.yaml
  register: lb_cluster_files

- name: Look whether the cluster has a server
  ansible.builtin.command: lbctl status --output-format json
  register: lb_cluster_before
  when: lb_cluster_files.stat.exists
  changed_when: false
  failed_when: false
  check_mode: false

- name: Remember the resource agent of that server
  ansible.builtin.set_fact:
    lb_cluster_present: >-
      {{ (lb_cluster_before.stdout | from_json).resources | selectattr('id', 'equalto', 'webserver')
      | map(attribute='agent') | first | default('')
      if lb_cluster_before.rc | default(1) == 0 else '' }}
