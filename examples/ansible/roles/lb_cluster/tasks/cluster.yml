- name: Make sure that both hosts are here
  ansible.builtin.assert:
    that: ansible_play_hosts | length == 2
    fail_msg: "a pair has two hosts, and this run reaches {{ ansible_play_hosts | join(', ') }}"
    quiet: true

- name: Start the agent of a host that is in the cluster, now and at each boot
  ansible.builtin.systemd:
    name: lb-agent.service
    enabled: true
    state: started
  when: lb_cluster_files.stat.exists

- name: Say how the other host reaches this one
  ansible.builtin.set_fact:
    lb_cluster_reached_by: "{{ lb_cluster_links | join(',') }}"

# The join secret goes from host to host: through no command line, output or log.
- name: Run the two commands
  when: not ansible_check_mode
  no_log: true
  block:
    # It prints the secret if the other host is new, whichever of the two that is.
    - name: Prepare a host that is in the cluster
      ansible.builtin.command: lbctl init --yes
      when: lb_cluster_files.stat.exists
      register: lb_cluster_kept
      changed_when: lb_cluster_kept.stdout is search('^Plan')
      failed_when: false

    - name: Make the first host of a new pair, or go on with that
      ansible.builtin.command:
        argv: >-
          {{ ['lbctl', 'init', lb_cluster_address, '--yes', '--name', lb_cluster_name,
          '--peer', hostvars[lb_cluster_other].lb_cluster_reached_by, '--server', lb_cluster_chosen]
          + (['--nic', lb_cluster_interface] if lb_cluster_interface else [])
          + lb_cluster_init_options }}
      when:
        - not hostvars[lb_cluster_other].lb_cluster_files.stat.exists
        - lb_cluster_kept.rc | default(inventory_hostname == ansible_play_hosts[0]) | int != 0
      register: lb_cluster_made
      changed_when: true
      failed_when: false

    - name: Join
      ansible.builtin.command:
        cmd: lbctl join -
        stdin: "{{ lb_cluster_line | first }}"
      vars:
        lb_cluster_line: >-
          {{ (hostvars[lb_cluster_other].lb_cluster_kept.stdout_lines | default([])
          + hostvars[lb_cluster_other].lb_cluster_made.stdout_lines | default([]))
          | select('match', 'lbc') | list }}
      when: lb_cluster_line | length > 0
      register: lb_cluster_joined
      changed_when: lb_cluster_joined.stdout is search('^Plan')
      failed_when: false

- name: Make sure that the last command of each host has passed
  ansible.builtin.assert:
    that: lb_cluster_last.rc | default(0) == 0
    fail_msg: "{{ lb_cluster_last.stderr | default('') }}"
    quiet: true
  any_errors_fatal: true
  vars:
    lb_cluster_last: >-
      {{ ([{}] + [lb_cluster_kept, lb_cluster_made, lb_cluster_joined]
      | selectattr('rc', 'defined') | list) | last }}
