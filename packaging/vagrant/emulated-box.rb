# The Vagrantfile inside the box of make-debian-box.sh. It asks for emulation, and boots the kernel
# directly.
Vagrant.configure("2") do |config|
  # The agent's periodic work would fill an emulated processor, and starve all other programs. So
  # the clock runs slower: the kernel is told that the cycle counter is this many times faster.
  slowness = Integer(ENV.fetch("LB_CLOCK_SLOWNESS", "16"))
  khz = 1000 * (File.read("/proc/cpuinfo")[/^cpu MHz\s*: (\d+)/, 1] || 2000).to_i

  config.ssh.insert_key = false
  config.ssh.connect_timeout = 120
  config.vm.boot_timeout = 900
  config.vm.provider "libvirt" do |libvirt|
    libvirt.driver = "qemu"
    libvirt.cpu_mode = "custom"
    libvirt.cpu_model = "qemu64"
    libvirt.kernel = "#{__dir__}/vmlinuz"
    libvirt.initrd = "#{__dir__}/initrd.img"
    libvirt.cmd_line = [
      "root=/dev/vda rw net.ifnames=0 console=ttyS0 quiet",
      "clocksource=tsc tsc=reliable tsc_early_khz=#{slowness * khz}",
      # The watchdog counts real seconds, so systemd would feed it too late. The unit below does it.
      "systemd.watchdog_sec=off i6300esb.heartbeat=90",
      # At fixed addresses, the emulator can reuse the code that it has translated.
      "norandmaps mitigations=off systemd.ssh_auto=no modprobe.blacklist=kvm_amd,powernow_k8",
      # QEMU 7.2 can corrupt the flags in cmpxchg16b, which the kernel's allocator would use.
      "clearcpuid=cx16",
    ].join(" ")
    libvirt.graphics_type = "none"
    libvirt.video_type = "none"
  end

  config.vm.provision "shell", inline: <<~'SCRIPT'
    set -e
    units=/etc/systemd/system
    cat >$units/feed-watchdog.service <<'UNIT'
    [Service]
    CPUSchedulingPolicy=rr
    ExecStart=/bin/sh -c 'until [ -e /dev/watchdog0 ]; do sleep 1; done; \
      while echo; do sleep 1; done >/dev/watchdog0'
    UNIT
    ln -sf ../feed-watchdog.service $units/multi-user.target.wants/
    systemctl start --no-block feed-watchdog
  SCRIPT
end
