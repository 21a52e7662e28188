# What roles for Pacemaker do, in their usual words.
- name: A resource by pcs
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Start the cluster
      pacemaker_cluster:
        state: "{{ state | default('online') }}"

    - name: Read a property
      ansible.builtin.command: pcs property config cluster-recheck-interval
      register: property
      changed_when: false

    - name: Set it where it is another
      ansible.builtin.command: pcs property set cluster-recheck-interval=5min
      when: "'cluster-recheck-interval: 5min' not in property.stdout"

    - name: Create a resource and its constraint
      ansible.builtin.command: pcs {{ item }}
      loop:
        - resource create extra ocf:pacemaker:Dummy op monitor interval=20s
        - constraint colocation add extra with virtual_ip
      register: created
      changed_when: created.rc == 0
      failed_when: created.rc != 0 and 'already exists' not in created.stderr
