# YAML reads 0640 as the number 416, and a template can turn that into the mode 0416, which lets
# every user write. A text without the leading zero may be such a number.
- name: Make sure that each mode is a text
  ansible.builtin.assert:
    that: item.mode is string and item.mode is not match('[1-9]|[0-9]{1,3}$')
    fail_msg: >-
      mode {{ item.mode }} of {{ item.dest }}: expected a text in quotes with a leading zero,
      such as "0640"
    quiet: true
  loop: "{{ lb_cluster_server_files }}"
  loop_control:
    label: "{{ item.dest }}"
  when: item.mode | default(none) is not none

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
