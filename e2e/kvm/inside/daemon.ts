/** A node in the nested machine, under the unit that `mycelium install --systemd` writes. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  carryOut,
  type CommandName,
  type CommandOptions,
  type CommandResult,
} from '../../../components/drills/src/node-client.ts'

/** The command `mycelium`. */
export const BIN = '/opt/mycelium/dist/bin.js'

export class Daemon {
  readonly user: string
  readonly #unit: string
  readonly #directory: string
  readonly #cpu: number | undefined
  /** The node's id, once it has founded or joined a network. */
  id = ''

  /**
   * @param settings - the lines of its configuration file
   * @param cpu - the only CPU on which the daemon and its guests run
   */
  constructor(name: string, user: string, settings: readonly string[], cpu?: number) {
    this.#cpu = cpu
    this.#unit = `mycelium-${name}.service`
    this.user = user
    this.#directory = join('/srv', name)
    mkdirSync(this.#directory)
    const all = ['listen: [/ip4/127.0.0.1/tcp/0]', ...settings]
    writeFileSync(join(this.#directory, 'config.yaml'), `${all.join('\n')}\n`)
    execFileSync('chown', ['-R', user, this.#directory])
  }

  /** Runs the command line as the node's user, and returns what it prints. */
  type(args: readonly string[], input = ''): string {
    const places = ['--data-dir', join(this.#directory, 'data'), '--config-dir', this.#directory]
    const command = ['-u', this.user, '--', process.execPath, BIN, ...args, ...places]
    return execFileSync('runuser', command, { input, encoding: 'utf8', cwd: '/', stdio: 'pipe' })
  }

  /** Founds a network, or joins that of the token. Then starts the unit. */
  start(token?: string): void {
    const args = token === undefined ? ['init', '--name', 'kvm'] : ['join', '--token-file', '-']
    this.id = (JSON.parse(this.type([...args, '-o', 'json'], token)) as { node: string }).node
    const unit = this.type(['install', '--systemd', '--print'])
    // Nodes of different users share this machine, and systemd would hand one cache back and forth.
    const cache = this.#unit.replace('.service', '')
    const ownCache =
      `[Service]\nCacheDirectory=\nCacheDirectory=${cache}\n` +
      `Environment=XDG_CACHE_HOME=/var/cache/${cache}\n`
    execFileSync('cp', ['-a', '/opt/cache', `/var/cache/${cache}`])
    const affinity = `CPUAffinity=${this.#cpu ?? ''}\n`
    writeFileSync(join('/run/systemd/system', this.#unit), `${unit}${ownCache}${affinity}`)
    execFileSync('systemctl', ['start', this.#unit])
  }

  async command<Name extends CommandName>(
    name: Name,
    input: CommandOptions<Name>,
  ): Promise<CommandResult<Name>> {
    const socket = join(this.#directory, 'data/mycelium.sock')
    return await carryOut(name, input, { paths: { socket } })
  }

  /** The last lines that the daemon has logged. */
  get log(): string {
    return execFileSync('journalctl', ['-u', this.#unit, '-n', '15', '-o', 'cat']).toString()
  }
}
