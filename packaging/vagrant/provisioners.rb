# The two provisioners of the Vagrantfile that work with more than one machine.
require "shellwords"
require_relative "checkout"

module LbCluster
  # Vagrant starts the machines in this order.
  ADDRESSES = { "client" => "192.168.33.17", "ip1" => "192.168.33.18", "ip2" => "192.168.33.19" }
  HOSTS = ADDRESSES.reject { |name, _| name == "client" }

  # What both provisioners do with the machines.
  class Provisioner < Vagrant.plugin("2", :provisioner)
    SOURCES = "/tmp/lb-sources.tar.gz"

    private

    def running(name)
      other = machine.env.machine(name.to_sym, machine.provider_name)
      return other if other.state.id == :running

      raise Failure, "the machine #{name} is not running; run: vagrant up --provision"
    end

    # Gives the client the sources, and runs their client.sh there. Its output is shown as it comes.
    def run_on_client(client, *words)
      Checkout.with_sources { |archive| client.communicate.upload(archive, SOURCES) }
      script = %("$(tar -xzOf #{SOURCES} packaging/vagrant/client.sh)")
      command = "bash -c #{script} client.sh #{[SOURCES, *words].shelljoin} </dev/null"
      pending = Hash.new { |all, stream| all[stream] = "".b }
      status = client.communicate.sudo(command, error_check: false) do |stream, text|
        pending[stream] << text.b
        while (line = pending[stream].slice!(/\A.*\n/))
          client.ui.detail(line.force_encoding("UTF-8").scrub.chomp)
        end
      end
      raise Failure, "client: #{words.first} ended with status #{status}; see above" if status != 0
    end

    def output_of(other, command)
      output = +""
      other.communicate.sudo(command) { |stream, text| output << text if stream == :stdout }
      output.strip
    end
  end

  # Puts the package into /tmp of a host, for provision.sh: that of packages/, or else one that the
  # client builds. A built one is not kept, so the next provisioning follows the sources.
  class PackageProvisioner < Provisioner
    # The files that the client has built during this command, by family.
    BUILT = {}

    def provision
      family = machine.communicate.test("command -v dnf") ? "rpm" : "deb"
      files = Checkout.packages(family)
      files.each do |file|
        machine.ui.detail("packages/#{File.basename(file)}, built #{File.mtime(file)}")
      end
      files = BUILT[family] ||= build(family) if files.empty?
      # Packages of an earlier run must not be installed beside these.
      machine.communicate.sudo("rm -f /tmp/lb-cluster[-_]*.rpm /tmp/lb-cluster[-_]*.deb")
      files.each { |file| machine.communicate.upload(file, "/tmp/#{File.basename(file)}") }
    end

    private

    def build(family)
      machine.ui.detail("packages/ has no #{family} of this version, so the client builds one")
      client = running("client")
      run_on_client(client, "package", family, Checkout.commit_time.to_s)
      built = output_of(client, "ls /opt/lb-cluster/packages/lb-cluster[-_][0-9]*.#{family}")
      folder = Dir.mktmpdir("lb-package")
      at_exit { FileUtils.rm_rf(folder) }
      file = File.join(folder, File.basename(built))
      client.communicate.download(built, file)
      [file]
    end
  end

  # Runs the drill on the client, which logs in to the hosts with a key of its own.
  class DrillProvisioner < Provisioner
    FOLDER = "/root/.ssh/lb-drill"

    def provision
      options = drill_options
      hosts = HOSTS.keys.map { |name| running(name) }
      key = output_of(machine, <<~SCRIPT)
        umask 077 && mkdir -p #{FOLDER} && cd #{FOLDER} &&
          { [ -s key ] || ssh-keygen -q -t ecdsa -N '' -C lb-drill -f key </dev/null; } && cat key.pub
      SCRIPT
      hosts.each { |host| authorize(host, key) }
      config = hosts.map { |host| ssh_config(host) }.join
      machine.communicate.sudo("cat >#{FOLDER}/config <<'END'\n#{config}END")
      run_on_client(machine, "drill", "--ssh-config", "#{FOLDER}/config", *options)
    end

    private

    def drill_options
      ENV.fetch("LB_DRILL", "").shellsplit
    rescue ArgumentError
      raise Failure, "LB_DRILL #{ENV["LB_DRILL"].inspect}: expected options with matching quotes"
    end

    # Synced, because the drill resets the host.
    def authorize(host, key)
      file = "~/.ssh/authorized_keys"
      line = key.shellescape
      append = "printf '\\n%s\\n' #{line} >>#{file} && sync"
      host.communicate.execute("grep -qxF #{line} #{file} || { #{append}; }")
    end

    def ssh_config(host)
      <<~CONFIG
        Host #{host.name}
          HostName #{HOSTS.fetch(host.name.to_s)}
          User #{host.ssh_info.fetch(:username)}
          IdentityFile #{FOLDER}/key
          IdentitiesOnly yes
          BatchMode yes
          StrictHostKeyChecking no
          UserKnownHostsFile /dev/null
          LogLevel ERROR
      CONFIG
    end
  end

  class Plugin < Vagrant.plugin("2")
    name "lb-cluster"
    provisioner(:lb_package) { PackageProvisioner }
    provisioner(:lb_drill) { DrillProvisioner }
  end
end
