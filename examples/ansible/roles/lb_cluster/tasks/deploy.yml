# After a failure the play has no hosts left to choose from, and the folder still has to go.
- name: Remember which host deploys
  ansible.builtin.set_fact:
    lb_cluster_source: "{{ lb_cluster_source }}"

# The files go into a temporary folder, from which lbctl tests and deploys them. So a file that is
# refused never reaches the server's folders, and check mode runs the same tests.
- name: Deploy the files of the variables
  delegate_to: "{{ lb_cluster_source }}"
  check_mode: false
  block:
    - name: Create a folder that only root can read
      ansible.builtin.tempfile:
        state: directory
        prefix: lb-cluster-site.
      register: lb_cluster_folder
      changed_when: false

    - name: Create the folders in it
      ansible.builtin.command:
        argv: >-
          {{ ['install', '-d'] + (lb_cluster_server_files | map(attribute='dest') | map('dirname')
          | map('regex_replace', '^', lb_cluster_folder.path) | unique | list) }}
      changed_when: false

    - name: Copy the files there
      ansible.builtin.copy:
        src: "{{ item.src }}"
        dest: "{{ lb_cluster_folder.path }}{{ item.dest }}"
        mode: "{{ item.mode | default('0644', true) }}"
      loop: "{{ lb_cluster_server_files }}"
      loop_control:
        label: "{{ item.dest }}"
      diff: false
      changed_when: false

    - name: Add the modules that check mode has not enabled
      ansible.builtin.shell: >-
        mkdir -p "$APACHE_CONFDIR" && cp -a /etc/apache2/mods-* /etc/apache2/envvars "$APACHE_CONFDIR"
        && a2enmod -q {{ lb_cluster_modules | map('quote') | join(' ') }}
      environment:
        APACHE_CONFDIR: "{{ lb_cluster_folder.path }}/etc/apache2"
        APACHE_STATE_DIRECTORY: "{{ lb_cluster_folder.path }}/.state"
      when: ansible_check_mode and hostvars[lb_cluster_source].lb_cluster_enabled is changed
      changed_when: false

    # Check mode has not written /etc/hosts, so --force makes a warning of a name that is missing.
    - name: Deploy the folder
      ansible.builtin.command:
        argv: >-
          {{ ['lbctl', 'resource', 'deploy', 'webserver', '--from', lb_cluster_folder.path, '--prune',
          '--yes'] + (['--plan'] if ansible_check_mode else [])
          + (['--force'] if ansible_check_mode and lb_cluster_named is changed else []) }}
      register: lb_cluster_handed
      # lbctl leaves out a path that is no part of the site.
      failed_when: lb_cluster_handed.rc != 0 or lb_cluster_handed.stdout is search('(?m)^Left out')
      changed_when: lb_cluster_handed.stdout is not search('^Nothing (to deploy|was copied)')
  always:
    - name: Remove the folder
      ansible.builtin.file:
        path: "{{ lb_cluster_folder.path }}"
        state: absent
      when: lb_cluster_folder.path is defined
      changed_when: false
