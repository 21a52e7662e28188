# A port that only one host has, or a backend on the other host, makes the standby NOT READY. That
# blocks no failover, so it fails no run. The next task shows it.
- name: Wait until the other host could take over
  ansible.builtin.command: lbctl status --output-format json
  register: lb_cluster_ready
  changed_when: false
  check_mode: false
  # From ansible-core 2.19 on, a template without output gives None.
  until: lb_cluster_ready.rc == 0 and lb_cluster_able is truthy
  retries: "{{ lb_cluster_ready_retries | default(60) }}"
  delay: 1
  vars:
    lb_cluster_able: >-
      {%- for host in (lb_cluster_ready.stdout | from_json).readiness
        if host.state == 'ready' or (host.state == 'notReady' and host.reason == ''
          and host.findings | selectattr('severity', 'eq', 'blocks')
            | rejectattr('code', 'in', ['port-missing', 'backend-on-peer']) | list == []) -%}
      {{ host.node }}
      {%- endfor -%}

- name: Show why the other host is NOT READY
  ansible.builtin.debug:
    msg: "{{ lb_cluster_rated.verdict }}"
  when: lb_cluster_rated.readiness | selectattr('state', 'eq', 'notReady') | list != []
  vars:
    lb_cluster_rated: "{{ lb_cluster_ready.stdout | from_json }}"
