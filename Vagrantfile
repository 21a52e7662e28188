# Two hosts for lb-cluster, ip1 and ip2, and a client on the same network.
# docs/recipes/vagrant-drills.md says how to run drills on them; in short:
#
#   npm run package && vagrant up && npm run drill -- --hosts vagrant
#
# The drill makes them a pair with these two commands, which you can also type yourself:
#
#   vagrant ssh ip1 -c 'sudo lbctl init 192.168.33.20 --peer 192.168.33.19'
#   vagrant ssh ip2 -c 'sudo lbctl join -'
#
#   LB_BOX     the box, such as almalinux/8; almalinux/9 unless it is set
#   LB_MEMORY  memory of each host in MiB, 1024 unless it is set
#   LB_POWER_CUT=1 vagrant halt --force ip1
#              ends the host as it is; without it libvirt asks the host to shut down first
require "json"

BOX = ENV.fetch("LB_BOX", "almalinux/9")
MEMORY = Integer(ENV.fetch("LB_MEMORY", "1024"))
ADDRESSES = { "ip1" => "192.168.33.18", "ip2" => "192.168.33.19", "client" => "192.168.33.17" }
RELEASE = JSON.parse(File.read(File.join(__dir__, "package.json"))).fetch("version")
PACKAGES = File.readlines(File.join(__dir__, "packaging/vagrant/packages"), chomp: true)
  .grep_v(/^#/)
  .flat_map { |name| Dir.glob("packages/#{name.sub("VERSION", RELEASE)}", base: __dir__) }

Vagrant.configure("2") do |config|
  config.vm.box = BOX
  config.vm.graceful_halt_timeout = 0 if ENV.key?("LB_POWER_CUT")
  config.vm.synced_folder ".", "/vagrant", disabled: true

  config.vm.provider "libvirt" do |libvirt|
    libvirt.cpus = 1
    libvirt.memory = MEMORY
    # A host whose kernel hangs is reset; packaging/vagrant/provision.sh has systemd feed it.
    libvirt.watchdog model: "i6300esb", action: "reset"
  end
  config.vm.provider "virtualbox" do |virtualbox|
    virtualbox.cpus = 1
    virtualbox.memory = MEMORY
  end

  ADDRESSES.each do |name, address|
    is_host = name != "client"
    config.vm.define name, autostart: is_host do |machine|
      machine.vm.hostname = name
      # No DHCP: the virtual address 192.168.33.20 must be nobody else's.
      machine.vm.network "private_network", ip: address,
        libvirt__dhcp_enabled: false, libvirt__forward_mode: "none"
      next unless is_host

      # Packages of an earlier run must not be installed beside these.
      machine.vm.provision "shell", inline: "rm -f /tmp/lb-cluster[-_]*.rpm /tmp/lb-cluster[-_]*.deb"
      PACKAGES.each do |package|
        machine.vm.provision "file",
          source: File.join(__dir__, package), destination: "/tmp/#{File.basename(package)}"
      end
      machine.vm.provision "shell", path: "packaging/vagrant/provision.sh"
    end
  end
end
