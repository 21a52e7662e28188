- name: Wait until both nodes are online
  ansible.builtin.command: lbctl status --output-format json
  register: lb_cluster_status
  changed_when: false
  check_mode: false
  until: >-
    lb_cluster_status.rc == 0 and
    (lb_cluster_status.stdout | from_json).nodes | rejectattr('isOnline') | length == 0
  retries: 60
  delay: 1

# In check mode lbctl says what it would do.
- name: Set the properties of the cluster
  ansible.builtin.command:
    argv: "{{ ['lbctl', 'property', 'set', lb_cluster_how] + lb_cluster_values }}"
  vars:
    lb_cluster_values: "{{ lb_cluster_properties | dictsort | map('join', '=') | list }}"
  register: lb_cluster_set
  changed_when: lb_cluster_set.stdout is not search(lb_cluster_unchanged)
  check_mode: false

- name: Remove the resource of another server
  ansible.builtin.command: lbctl resource delete webserver {{ lb_cluster_how }}
  when: lb_cluster_agents.webserver | default(lb_cluster_chosen.agent) != lb_cluster_chosen.agent
  register: lb_cluster_removed
  changed_when: true
  check_mode: false

- name: Create the resources
  ansible.builtin.command:
    argv: >-
      {{ ['lbctl', 'resource', 'create', item.id, item.agent, lb_cluster_how]
      + item.parameters + item.options }}
  when: lb_cluster_agents[item.id] | default('') != item.agent
  loop: "{{ lb_cluster_resources }}"
  loop_control:
    label: "{{ item.id }}"
  register: lb_cluster_created
  changed_when: true
  check_mode: false

- name: Give the resources their parameters
  ansible.builtin.command:
    argv: "{{ ['lbctl', 'resource', 'update', item.id, lb_cluster_how] + item.parameters }}"
  when: lb_cluster_agents[item.id] | default('') == item.agent and item.parameters | length > 0
  loop: "{{ lb_cluster_resources }}"
  loop_control:
    label: "{{ item.id }}"
  register: lb_cluster_updated
  changed_when: lb_cluster_updated.stdout is not search(lb_cluster_unchanged)
  check_mode: false

- name: Keep the address where the server runs
  ansible.builtin.command: lbctl constraint {{ item }} --wait
  loop:
    - colocation add virtual_ip with webserver-clone
    - order webserver-clone then virtual_ip
  register: lb_cluster_constraint
  changed_when: lb_cluster_constraint.rc == 0
  failed_when:
    - lb_cluster_constraint.rc != 0
    - "'already exists' not in lb_cluster_constraint.stderr"

# The standby tries the files first. A server that could not start with the old ones gets another
# chance.
- name: Deploy the configuration of the server
  ansible.builtin.command: lbctl resource deploy webserver --yes
  delegate_to: "{{ lb_cluster_source }}"
  register: lb_cluster_deployed
  changed_when: lb_cluster_deployed.stdout is not search('^Nothing to deploy')

- name: Show what lbctl said
  ansible.builtin.debug:
    msg: "{{ lb_cluster_said }}"
  when: lb_cluster_said | length > 0
  vars:
    lb_cluster_said: >-
      {{ ([lb_cluster_set, lb_cluster_removed] + lb_cluster_created.results
      + lb_cluster_updated.results) | selectattr('changed') | map(attribute='stdout_lines')
      | flatten }}

- name: Wait until the other host could take over
  ansible.builtin.command: lbctl status
  register: lb_cluster_ready
  changed_when: false
  check_mode: false
  until: lb_cluster_ready.stdout is search('Failover readiness. \S+ ready')
  retries: 60
  delay: 1
