require "fileutils"
require "json"
require "tmpdir"
require "vagrant/util/subprocess"

module LbCluster
  # Vagrant prints it without a stack trace, and exits with 1.
  class Failure < Vagrant::Errors::VagrantError
    attr_reader :error_message

    def initialize(text)
      @error_message = text
      super()
    end
  end

  # What the machines get from this clone. It needs Git and no other program, on any system.
  module Checkout
    ROOT = File.expand_path("../..", __dir__)

    # The files in packages/ for hosts of a family, "rpm" or "deb"; none if lb-cluster is missing.
    # Of several builds that match one line of the list, the newest counts.
    def self.packages(family)
      version = JSON.parse(File.binread(File.join(ROOT, "package.json"))).fetch("version")
      patterns = File.readlines(File.join(__dir__, "packages"), chomp: true).grep_v(/^#/)
      found = patterns.select { |pattern| pattern.end_with?(".#{family}") }.map do |pattern|
        Dir.glob("packages/#{pattern.sub("VERSION", version)}", base: ROOT)
          .map { |path| File.join(ROOT, path) }
          .max_by { |path| File.mtime(path) }
      end
      found.first ? found.compact : []
    end

    def self.every_package?
      %w[rpm deb].all? { |family| packages(family).any? }
    end

    def self.commit_time
      Integer(git("log", "-1", "--format=%ct"))
    end

    # Yields a tar file of the sources, with changes that are not committed. Git makes it, because
    # files on Windows have no modes and no links, and may have CRLF line ends.
    # The repository is only read.
    def self.with_sources
      Dir.mktmpdir("lb-sources") do |folder|
        index, objects, archive = %w[index objects sources.tar.gz].map { |n| File.join(folder, n) }
        FileUtils.cp(git_path("index"), index, preserve: true)
        FileUtils.mkdir_p(File.join(objects, "info"))
        File.binwrite(File.join(objects, "info", "alternates"), "#{git_path("objects")}\n")
        env = { "GIT_INDEX_FILE" => index, "GIT_OBJECT_DIRECTORY" => objects }
        git("-c", "core.safecrlf=false", "add", "--all", env: env)
        tree = git("write-tree", env: env)
        git("-c", "core.autocrlf=false", "-c", "core.eol=lf", "-c", "tar.umask=022",
          "archive", "--output", archive, tree, ":(exclude)test/quick",
          ":(exclude)test/sim/scenarios", env: env)
        yield archive
      end
    end

    def self.git_path(name)
      File.expand_path(git("rev-parse", "--git-path", name), ROOT)
    end

    def self.git(*words, env: {})
      result = Vagrant::Util::Subprocess.execute("git", "-C", ROOT, *words, { env: env })
      return result.stdout.dup.force_encoding("UTF-8").strip if result.exit_code.zero?

      raise Failure, "cannot read #{ROOT} as a Git clone: #{result.stderr.lines.first&.strip}"
    end
  end
end
