argument_specs:
  main:
    short_description: A serving pair of load balancers from two bare hosts
    options:
      lb_cluster_packages:
        description: Packages to install, by their paths on the machine that runs the playbook.
        type: list
        elements: path
        required: true
      lb_cluster_address:
        description: The address that clients use.
        type: str
        required: true
      lb_cluster_interface:
        description: The interface that gets the address.
        type: str
      lb_cluster_server:
        description: The server that runs on both hosts.
        type: str
        choices: ["", httpd, nginx, haproxy]
      lb_cluster_server_files:
        description: Files of the server's configuration, the same on both hosts.
        type: list
        elements: dict
        options:
          src:
            description: The file on the machine that runs the playbook.
            type: path
            required: true
          dest:
            description: Its path on the hosts.
            type: path
            required: true
          mode:
            description: Its mode, in quotes, such as "0600". An existing file never gets more readers.
            type: str
      lb_cluster_server_packages:
        description: More packages of the distribution, such as mod_ssl.
        type: list
        elements: str
      lb_cluster_modules:
        description: Modules of httpd to enable on Debian.
        type: list
        elements: str
      lb_cluster_hosts:
        description: Addresses for /etc/hosts, by their names.
        type: dict
      lb_cluster_more_addresses:
        description: More addresses for clients, which move together with the first.
        type: list
        elements: str
      lb_cluster_alerts:
        description: Alerts with their recipients.
        type: list
        elements: dict
        options:
          id:
            description: The name of the alert.
            type: str
            required: true
          path:
            description: mail, webhook, or the path of an alert agent.
            type: str
            required: true
          options:
            description: The options of its agent, by their names.
            type: dict
          recipients:
            description: All addresses that it is sent to.
            type: list
            elements: str
            required: true
      lb_cluster_witness:
        description: The model of the witness, and the options of lbctl quorum device add.
        type: dict
      lb_cluster_name:
        description: The name of the cluster.
        type: str
      lb_cluster_links:
        description: Addresses by which the other node reaches this one, one for each link.
        type: list
        elements: str
      lb_cluster_init_options:
        description: More options of lbctl init for a new cluster.
        type: list
        elements: str
      lb_cluster_properties:
        description: Properties of the cluster, by their names.
        type: dict
