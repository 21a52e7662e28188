- name: Look at what the hosts have
  ansible.builtin.import_tasks: look.yml

- name: Install the software
  ansible.builtin.import_tasks: install.yml

- name: Give the server its files
  ansible.builtin.import_tasks: server.yml

- name: Make the pair
  ansible.builtin.import_tasks: cluster.yml

- name: Follow the variables
  ansible.builtin.import_tasks: service.yml
  run_once: true
  # In check mode on bare hosts there is nothing to ask yet.
  when: lb_cluster_files.stat.exists or not ansible_check_mode
