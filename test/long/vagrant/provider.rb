# Stands in for libvirt and VirtualBox: a provider whose machines are the containers that main.ts
# has booted. Vagrant reads this as the Vagrantfile of its home folder.
module LbContainers
  class Provider < Vagrant.plugin("2", :provider)
    ADDRESSES = JSON.parse(ENV.fetch("LB_CONTAINERS"))

    def initialize(machine)
      @machine = machine
    end

    def action(name)
      return unless %i[up provision].include?(name)

      @machine.id ||= @machine.name.to_s
      Vagrant::Action::Builder.new
        .use(Vagrant::Action::Builtin::ConfigValidate)
        .use(Vagrant::Action::Builtin::Provision)
        .use(Vagrant::Action::Builtin::WaitForCommunicator)
    end

    def ssh_info
      { host: ADDRESSES.fetch(@machine.name.to_s), port: 22 }
    end

    def state
      id = @machine.id ? :running : :not_created
      Vagrant::MachineState.new(id, id.to_s, id.to_s)
    end
  end

  class Plugin < Vagrant.plugin("2")
    name "containers"
    provider(:containers, box_optional: true, parallel: true) { Provider }
  end
end
