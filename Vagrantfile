# Two hosts for lb-cluster, ip1 and ip2, and a client on the same network. These two commands need
# only Git and Vagrant; docs/recipes/vagrant-drills.md has the rest:
#
#   vagrant up
#   vagrant provision --provision-with drill
#
# The drill makes the hosts a pair with these two commands, which you can also type yourself:
#
#   vagrant ssh ip1 -c 'sudo lbctl init 192.168.33.20 --peer 192.168.33.19'
#   vagrant ssh ip2 -c 'sudo lbctl join -'
#
#   LB_BOX     almalinux/8, almalinux/10, or a box that you have added; almalinux/9 unless it is set
#   LB_MEMORY  memory of each machine in MiB, 2048 unless it is set
#   LB_DRILL   options of the drill, such as "--scenario host-crash --runs 3"
#   LB_POWER_CUT=1 vagrant halt --force ip1
#              ends the host as it is; without it libvirt asks the host to shut down first
require_relative "packaging/vagrant/provisioners"
require_relative "packaging/vagrant/virtualbox"

# One host may have to wait for the package that the client builds.
ENV["VAGRANT_NO_PARALLEL"] = "1" unless LbCluster::Checkout.every_package?

Vagrant.configure("2") do |config|
  memory = Integer(ENV.fetch("LB_MEMORY", "2048"))
  config.vm.box = ENV.fetch("LB_BOX", "almalinux/9")
  # AlmaLinux's own catalog: Vagrant's built-in registry has closed. VAGRANT_SERVER_URL overrides it.
  config.vm.box_server_url = "https://vagrant.almalinux.org"
  config.vm.graceful_halt_timeout = 0 if ENV.key?("LB_POWER_CUT")
  config.vm.synced_folder ".", "/vagrant", disabled: true

  # Vagrant takes the first provider that is usable. VirtualBox comes first, because the plug-in for
  # libvirt calls itself usable even where no libvirt runs.
  config.vm.provider "virtualbox" do |virtualbox|
    virtualbox.cpus = 1
    virtualbox.memory = memory
  end
  config.vm.provider "libvirt" do |libvirt|
    libvirt.cpus = 1
    libvirt.memory = memory
    # Fedora's default is the user's own session, in which libvirt cannot make a network.
    libvirt.qemu_use_session = false
    # A host whose kernel hangs is reset; packaging/vagrant/provision.sh has systemd feed it.
    libvirt.watchdog model: "i6300esb", action: "reset"
  end

  LbCluster::ADDRESSES.each do |name, address|
    config.vm.define name do |machine|
      # No DHCP: the virtual address 192.168.33.20 must be nobody else's.
      machine.vm.network "private_network", ip: address, auto_config: false,
        libvirt__dhcp_enabled: false, libvirt__forward_mode: "none",
        virtualbox__intnet: LbCluster::VirtualBox.internal_network(address)
      machine.vm.provision "network", type: "shell",
        path: "packaging/vagrant/network.sh", args: [name, address]
      if name == "client"
        machine.vm.provision "drill", type: "lb_drill", run: "never"
      else
        machine.vm.provision "package", type: "lb_package"
        machine.vm.provision "install", type: "shell", path: "packaging/vagrant/provision.sh"
      end
    end
  end
end
