- name: Look whether the host is in a cluster, which runs the server in its unit
  ansible.builtin.stat:
    path: /etc/lb-cluster/cluster.yaml
  register: lb_cluster_joined_before

- name: Leave the start of the server to the cluster
  ansible.builtin.systemd:
    name: "{{ item }}"
    enabled: false
    state: "{{ omit if lb_cluster_joined_before.stat.exists else 'stopped' }}"
  loop: "{{ lb_cluster_chosen.units }}"

- name: Look whether the cluster has this server
  ansible.builtin.command: lbctl status --output-format json
  register: lb_cluster_before
  when: lb_cluster_joined_before.stat.exists
  changed_when: false
  failed_when: false
  check_mode: false

- name: Remember whether this host can deploy
  ansible.builtin.set_fact:
    lb_cluster_deploys: >-
      {{ lb_cluster_before.rc | default(1) == 0 and (lb_cluster_before.stdout | from_json).resources
      | selectattr('id', 'equalto', 'webserver')
      | selectattr('agent', 'equalto', lb_cluster_chosen.agent) | list | length > 0 }}

- name: Enable the module that the status page names (httpd on Debian)
  ansible.builtin.command: a2enmod -q proxy
  args:
    creates: /etc/apache2/mods-enabled/proxy.load
  when: lb_cluster_chosen.package == "apache2"

- name: Copy the status page
  ansible.builtin.copy:
    remote_src: true
    src: "/usr/share/doc/lb-cluster/examples/{{ lb_cluster_chosen.status_page }}"
    dest: "{{ lb_cluster_chosen.status_page_dest }}"
    mode: "0644"
  when: lb_cluster_chosen.status_page is defined and lb_cluster_gets_files

- name: Copy the configuration of the server
  ansible.builtin.copy:
    src: "{{ item.src }}"
    dest: "{{ item.dest }}"
    mode: "0644"
  loop: "{{ lb_cluster_server_files }}"
  when: lb_cluster_gets_files
