- name: Remember whether this host can deploy
  ansible.builtin.set_fact:
    lb_cluster_deploys: "{{ lb_cluster_present == lb_cluster_agent }}"

- name: Look which files the host has
  ansible.builtin.stat:
    path: "{{ item.dest }}"
    get_checksum: false
  loop: "{{ lb_cluster_server_files }}"
  register: lb_cluster_found

- name: Copy the configuration of the server
  ansible.builtin.copy:
    src: "{{ item.item.src }}"
    dest: "{{ item.item.dest }}"
    mode: "{{ item.item.mode | default(omit if item.stat.exists else '0644', true) }}"
  loop: "{{ lb_cluster_found.results }}"
  loop_control:
    label: "{{ item.item.dest }}"
  register: lb_cluster_copied
  when: lb_cluster_gets_files

- name: Have a server that the cluster does not run yet read them
  ansible.builtin.command: systemctl try-restart {{ lb_cluster_package }}
  changed_when: true
  when: lb_cluster_copied is changed and not lb_cluster_deploys
