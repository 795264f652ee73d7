/** Simulates a Kubernetes machine in namespaces. On the real machine, it changes only cgroups. */
import assert from 'node:assert/strict'
import { type ChildProcessWithoutNullStreams, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import { type createWire, DrillNode } from '@mycelium/drills/testing'
import { STOCK_PROGRAMS } from '@mycelium/test-support/stock-programs'

type Place = Awaited<ReturnType<typeof createWire>>['places'][number]

const CGROUPS = '/sys/fs/cgroup'

/**
 * The boot script. It sets the host name, mounts an empty /run and private /var/lib and /var/log,
 * and disables DNS lookups.
 */
const BOOT = `hostname "$1"
mount -t tmpfs tmpfs /run
mount --bind "$2/lib" /var/lib
mount --bind "$2/log" /var/log
resolver=$(readlink -m /etc/resolv.conf)
case $resolver in /run/*) mkdir -p "\${resolver%/*}" && touch "$resolver" ;; esac
mount --bind "$2/resolv.conf" "$resolver"
mount --make-rshared /
echo
exec cat`

/**
 * A kubelet writes these sysctls unless they already have these values, so it is shown fake files.
 */
const SYSCTLS = {
  'vm/overcommit_memory': 1,
  'vm/panic_on_oom': 0,
  'kernel/panic': 10,
  'kernel/panic_on_oops': 1,
  'kernel/keys/root_maxkeys': 1_000_000,
  'kernel/keys/root_maxbytes': 25_000_000,
}
const KUBELET = `#!/bin/sh
set -e
here=\${0%/*}
for name in ${Object.keys(SYSCTLS).join(' ')}; do
  mount --bind "$here/sysctl/\${name##*/}" "/proc/sys/$name"
done
exec "$here/real-kubelet" "$@" --cgroup-root="/$(cat "$here/cgroup")" \\
  --eviction-hard='memory.available<100Mi' --image-gc-high-threshold=100
`

export class KubernetesMachine {
  readonly name: string
  readonly node: DrillNode
  /** The directory to pass to `--binaries`. */
  readonly binaries: string
  readonly #place: Place
  readonly #folder: string
  readonly #cgroups: readonly string[]
  readonly #signal: AbortSignal
  #prefix: readonly string[] = []

  /** @param args - the arguments of its daemon */
  constructor(
    name: string,
    place: Place,
    folder: string,
    signal: AbortSignal,
    args: string[] = [],
  ) {
    this.name = name
    this.#place = place
    this.#signal = signal
    this.#folder = join(folder, `${name}-machine`)
    this.binaries = join(this.#folder, 'bin')
    const prefix = (): readonly string[] => this.#prefix
    const booted = {
      ...place,
      get prefix() {
        return prefix()
      },
    }
    this.node = new DrillNode({ name, place: booted, folder, signal, args })
    const cgroup = `${basename(folder)}-${name}`
    this.#cgroups = makeCgroups(cgroup)
    const put = (path: string, text: string): void => {
      fs.writeFileSync(join(this.#folder, path), text, { mode: 0o755 })
    }
    for (const path of ['lib', 'log', 'bin/sysctl']) {
      fs.mkdirSync(join(this.#folder, path), { recursive: true })
    }
    put('resolv.conf', 'nameserver 127.0.0.1\n')
    put('bin/cgroup', cgroup)
    put('bin/kubelet', KUBELET)
    for (const [path, value] of Object.entries(SYSCTLS)) {
      put(`bin/sysctl/${basename(path)}`, `${value}\n`)
    }
    for (const program of fs.readdirSync(STOCK_PROGRAMS)) {
      const link = join(this.binaries, program.replace('kubelet', 'real-kubelet'))
      fs.symlinkSync(join(STOCK_PROGRAMS, program), link)
    }
  }

  /** Boots the machine without starting the daemon. Its mounts last until {@link losePower}. */
  async boot(): Promise<void> {
    const [program = '', ...args] = this.#place.prefix
    const line = ['unshare', '--mount', '--uts', 'sh', '-ec', BOOT, 'sh', this.name, this.#folder]
    const holder = spawn(program, [...args, ...line], { stdio: ['pipe', 'pipe', 'inherit'] })
    await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit')])
    assert.equal(holder.exitCode, null, `${this.name} does not boot`)
    this.#prefix = [program, ...args, 'nsenter', `--target=${holder.pid}`, '--mount', '--uts', '--']
  }

  /**
   * Simulates a power failure. Loop devices belong to the real machine, so they are detached first;
   * one that is in use is released with its mount.
   */
  async losePower(): Promise<void> {
    const mounts = (await this.run(['cat', '/proc/self/mounts'])).split('\n')
    const staged = mounts.filter((line) => /^\/dev\/loop\d+ \/var\/lib\/kubelet\//.test(line))
    for (const device of new Set(staged.map((line) => line.split(' ')[0] ?? ''))) {
      await this.run(['losetup', '--detach', device])
    }
    await this.node.failMachine()
  }

  /** Loses the machine with all that it has stored, and boots a blank one of the same name. */
  async replace(): Promise<void> {
    await this.losePower()
    await this.node.loseEverything()
    fs.rmSync(join(this.#folder, 'lib'), { recursive: true, maxRetries: 10 })
    fs.mkdirSync(join(this.#folder, 'lib'))
    await this.boot()
  }

  /** Runs a command on the machine, and returns its output. */
  async run(line: readonly string[], input = '', timeoutMs = 120_000): Promise<string> {
    const [program = '', ...args] = [...this.#prefix, ...line]
    const options = { signal: this.#signal, maxBuffer: 2 ** 26, timeout: timeoutMs }
    const running = promisify(execFile)(program, args, options)
    running.child.stdin?.on('error', () => {}).end(input)
    return (await running).stdout
  }

  /** Starts a command on the machine, for a caller that reads its output while it runs. */
  start(line: readonly string[]): ChildProcessWithoutNullStreams {
    const [program = '', ...args] = [...this.#prefix, ...line]
    return spawn(program, args)
  }

  /**
   * Removes the cgroups.
   * @returns whether they are gone, since killed processes may still be in them
   */
  removeCgroups(): boolean {
    const remove = (path: string): void => {
      for (const entry of fs.readdirSync(path, { withFileTypes: true })) {
        if (entry.isDirectory()) remove(join(path, entry.name))
      }
      fs.rmdirSync(path)
    }
    try {
      for (const path of this.#cgroups) if (fs.existsSync(path)) remove(path)
      return true
    } catch {
      return false
    }
  }
}

/** Creates the kubelet's root cgroup in each hierarchy. cgroup v2 has only one. */
function makeCgroups(name: string): string[] {
  const roots = [CGROUPS, ...fs.readdirSync(CGROUPS).map((one) => join(CGROUPS, one))].filter(
    (path) => fs.existsSync(join(path, 'cgroup.procs')),
  )
  return (roots[0] === CGROUPS ? [CGROUPS] : roots).map((root) => {
    fs.mkdirSync(join(root, name), { recursive: true })
    for (const file of root.endsWith('/cpuset') ? ['cpuset.cpus', 'cpuset.mems'] : []) {
      fs.writeFileSync(join(root, name, file), fs.readFileSync(join(root, file)))
    }
    return join(root, name)
  })
}
