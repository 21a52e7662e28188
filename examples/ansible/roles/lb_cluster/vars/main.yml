# Each server: its package and units, the page that the cluster asks, and its resource agent.
lb_cluster_servers:
  httpd:
    package: "{{ lb_cluster_httpd.package }}"
    units: "{{ lb_cluster_httpd.units }}"
    status_page: httpd/serverstatus.conf
    status_page_dest: "{{ lb_cluster_httpd.include }}/lb-status.conf"
    sebool: httpd_can_network_connect
    agent: ocf:heartbeat:apache
    parameters:
      - "configfile={{ lb_cluster_httpd.configfile }}"
      - statusurl=http://127.0.0.1:8009/server-status?auto
  nginx:
    package: nginx
    units: [nginx.service]
    status_page: nginx/status.conf
    status_page_dest: /etc/nginx/conf.d/lb-status.conf
    sebool: httpd_can_network_connect
    agent: ocf:heartbeat:nginx
    parameters:
      - configfile=/etc/nginx/nginx.conf
      - status10url=http://127.0.0.1:8009/nginx_status
  haproxy:
    package: haproxy
    units: [haproxy.service]
    sebool: haproxy_connect_any
    agent: ocf:lb:haproxy
    # With conffile it would not fit the unit of Enterprise Linux, which also reads conf.d.
    parameters: []

lb_cluster_chosen: "{{ lb_cluster_servers[lb_cluster_server] }}"

lb_cluster_resources:
  - id: webserver
    agent: "{{ lb_cluster_chosen.agent }}"
    parameters: "{{ lb_cluster_chosen.parameters }}"
    options: [op, monitor, interval=30s, clone, interleave=true]
  - id: virtual_ip
    agent: ocf:heartbeat:IPaddr2
    parameters:
      - "ip={{ lb_cluster_address }}"
      - "nic={{ lb_cluster_interface }}"
      - cidr_netmask=32
    options: [meta, allow-migrate=true, op, monitor, interval=30s]

# In check mode a command says what it would do; otherwise it returns when that is done.
lb_cluster_how: "{{ '--plan' if ansible_check_mode else '--wait' }}"
lb_cluster_unchanged: ^(Nothing changed|Plan. changes nothing)

# The agent of each resource that is there, by its id.
lb_cluster_agents: >-
  {{ (lb_cluster_status.stdout | from_json).resources
  | items2dict(key_name='id', value_name='agent') }}

# Where the server runs already, one host gets new files and deploys them.
lb_cluster_source: >-
  {{ (ansible_play_hosts | map('extract', hostvars) | selectattr('lb_cluster_deploys')
  | map(attribute='inventory_hostname') | list + ansible_play_hosts) | first }}
lb_cluster_gets_files: "{{ inventory_hostname == lb_cluster_source or not lb_cluster_deploys }}"
