- name: Look whether the host is in a cluster
  ansible.builtin.stat:
    path: /etc/lb-cluster/cluster.yaml
  register: lb_cluster_files

- name: Look whether the cluster has this server
  ansible.builtin.command: lbctl status --output-format json
  register: lb_cluster_before
  when: lb_cluster_files.stat.exists
  changed_when: false
  failed_when: false
  check_mode: false

- name: Remember whether this host can deploy
  ansible.builtin.set_fact:
    lb_cluster_deploys: >-
      {{ lb_cluster_before.rc | default(1) == 0 and (lb_cluster_before.stdout | from_json).resources
      | selectattr('id', 'equalto', 'webserver')
      | selectattr('agent', 'equalto', lb_cluster_agent) | list | length > 0 }}

- name: Copy the configuration of the server
  ansible.builtin.copy:
    src: "{{ item.src }}"
    dest: "{{ item.dest }}"
    mode: "0644"
  loop: "{{ lb_cluster_server_files }}"
  register: lb_cluster_copied
  when: lb_cluster_gets_files

- name: Have a server that the cluster does not run yet read them
  ansible.builtin.command: systemctl try-restart {{ lb_cluster_package }}
  changed_when: true
  when: lb_cluster_copied is changed and not lb_cluster_deploys
