require "digest"
require "ipaddr"

module LbCluster
  # On Linux and macOS, VirtualBox refuses host-only networks outside of 192.168.56.0/21 unless a
  # file allows them. It accepts any internal network, but the laptop itself cannot reach one.
  module VirtualBox
    ALLOWED_NETWORKS = "/etc/vbox/networks.conf"

    # The name of an internal network for this clone, or false if a host-only network is allowed.
    def self.internal_network(address, file = ALLOWED_NETWORKS)
      return false if Gem.win_platform? || allowed?(address, file)

      "lb-cluster-#{Digest::SHA256.hexdigest(__dir__)[0, 8]}"
    end

    def self.allowed?(address, file)
      ranges = File.readlines(file).map(&:strip).grep(/^\*/).flat_map { |line| line[1..].split }
      ranges.any? { |range| IPAddr.new(range).include?(IPAddr.new(address)) }
    rescue SystemCallError, IPAddr::Error
      false
    end
  end
end
