/**
 * A stock machine: a system container in which systemd is the first process, and udev manages the
 * network interfaces. Its root file system is an overlay of its own, which outlasts its boots.
 *
 * It is root on the real kernel. Its mounts and capabilities prevent accidents, not attacks.
 */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { eventually } from '../support/released-network.ts'
import { currentSite, removeCgroup } from './isolation.ts'
import type { Lan } from './lan.ts'
import { writeBelow } from './root.ts'

/** The capabilities that reach beyond a machine's namespaces, in the syntax of setpriv(1). */
const DROPPED_CAPABILITIES = [
  ...['sys_boot', 'sys_module', 'sys_pacct', 'sys_rawio', 'sys_time', 'sys_tty_config', 'syslog'],
  ...['audit_control', 'audit_read', 'block_suspend', 'mac_admin', 'mac_override', 'wake_alarm'],
]
  .map((name) => `-${name}`)
  .join()
/** Runs a command in the cgroup `$0`. */
const IN_CGROUP = ['sh', '-ec', 'mkdir -p "$0"; echo $$ >"$0/cgroup.procs"; exec "$@"']
const ENVIRONMENT = [
  ...['HOME=/root', 'LANG=C.UTF-8', 'TERM=xterm', 'SHELL=/bin/sh'],
  'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin',
]
/** These bounds only end a hang. */
const BOOT_MS_MAX = 300_000
const COMMAND_MS_MAX = 900_000

export interface MachineInit {
  readonly lan: Lan
  /** Its number, from 1 to 9. Its name is `nuc-NUMBER`. */
  readonly number: number
  /** The directories that its root file system begins as. Earlier ones hide later ones. */
  readonly layers: readonly string[]
}

interface Boot {
  /** The id of its systemd. */
  readonly pid: number
  /** Resolves when all its processes are gone. */
  readonly ended: Promise<void>
}

export class Machine {
  readonly name: string
  /** What the machine has written. Others may change it only while the machine is off. */
  readonly files: string
  readonly #init: MachineInit
  readonly #disk: string
  readonly #cgroup: string
  #boot: Boot | undefined

  constructor(init: MachineInit) {
    this.#init = init
    this.name = `nuc-${init.number}`
    this.#disk = join(currentSite().directory, this.name)
    this.#cgroup = join(currentSite().cgroup, this.name)
    this.files = join(this.#disk, 'upper')
    for (const name of ['work', 'root']) mkdirSync(join(this.#disk, name), { recursive: true })
    writeBelow(this.files, 'etc/hostname', `${this.name}\n`)
    writeBelow(this.files, 'etc/hosts', `127.0.0.1 localhost\n127.0.1.1 ${this.name}\n`)
    writeBelow(this.files, 'etc/machine-id', `${randomBytes(16).toString('hex')}\n`)
  }

  /** A wrapper command that runs a program on the machine, as root. */
  get prefix(): readonly string[] {
    return [
      ...[...IN_CGROUP, join(this.#cgroup, 'login')],
      ...['nsenter', '--all', '--target', `${this.#current().pid}`],
      ...['setpriv', '--bounding-set', DROPPED_CAPABILITIES, 'env', '-i', ...ENVIRONMENT],
    ]
  }

  /** Runs a command as root, and resolves to its output. Rejects with that if it fails. */
  async run(...words: readonly string[]): Promise<string> {
    const [program = '', ...args] = [...this.prefix, ...words]
    const options = { timeout: COMMAND_MS_MAX, maxBuffer: Infinity }
    const running = promisify(execFile)(program, args, options)
    running.child.stdin?.end()
    const { stdout } = await running.catch(({ stdout, stderr }: Record<string, string>) => {
      throw new Error(`${this.name}: ${words.join(' ')} failed:\n${stdout}${stderr}`)
    })
    return stdout
  }

  /** Starts the machine with a new network stack, boot id and monotonic clock. */
  async switchOn(): Promise<void> {
    assert(this.#boot === undefined, `${this.name} is on`)
    const { lan, number, layers } = this.#init
    const offset = `${-Math.floor(Number(process.hrtime.bigint()) / 1e9)}`
    const [program = '', ...args] = [
      ...[...IN_CGROUP, this.#cgroup, 'unshare', '--fork', '--pid', '--net', '--mount', '--uts'],
      ...['--ipc', '--cgroup', '--time', '--monotonic', offset, '--boottime', offset],
      ...['sh', join(import.meta.dirname, 'first-process.sh'), layers.join(':'), this.#disk],
      lan.nas,
    ]
    const env = { ...process.env, DROPPED_CAPABILITIES }
    const child = spawn(program, args, { env })
    createInterface(child.stderr).on('line', (line) => {
      // unshare complains in this way whenever its child is killed.
      if (!line.includes('sigprocmask unblock failed')) console.error(`${this.name}: ${line}`)
    })
    const exited = once(child, 'exit')
    const { value } = await createInterface(child.stdout)[Symbol.asyncIterator]().next()
    assert(value, `${this.name} did not start`)
    const pid = Number(value)
    const unplug = lan.plug(number, pid)
    const ended = exited.then(async () => {
      await removeCgroup(this.#cgroup)
      unplug()
      this.#boot = undefined
    })
    this.#boot = { pid, ended }
    child.stdin.end('\n')
  }

  /** Switches the machine on, and waits until systemd has started all units. */
  async boot(): Promise<void> {
    await this.switchOn()
    const isBooted = async (): Promise<void> => {
      // Until the first process has become systemd, its root is still that of the real machine.
      assert.equal(readFileSync(`/proc/${this.#current().pid}/comm`, 'utf8'), 'systemd\n')
      await this.run('systemctl', 'is-active', 'multi-user.target')
    }
    await eventually(`the boot of ${this.name}`, isBooted, BOOT_MS_MAX)
  }

  /** Resolves when the machine is off. A container also ends if it is told to reboot. */
  async untilOff(): Promise<void> {
    await this.#boot?.ended
  }

  /** Shuts the machine down in order, and boots it. */
  async reboot(): Promise<void> {
    await this.run('systemctl', '--no-block', 'reboot')
    await this.untilOff()
    await this.boot()
  }

  /**
   * Ends all processes at once. The link goes down first, so that no peer hears of closed
   * connections. Unlike in a real power failure, unsynced writes survive.
   */
  async pullPlug(): Promise<void> {
    this.#init.lan.cut(this.#init.number)
    process.kill(this.#current().pid, 'SIGKILL')
    await this.untilOff()
  }

  #current(): Boot {
    assert(this.#boot, `${this.name} is off`)
    return this.#boot
  }
}
