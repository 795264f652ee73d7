/** Runs OpenSSH with a new key, and without the configuration and the agent of this machine. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'

const SSH = spawnSync('sh', ['-c', 'command -v ssh'], { encoding: 'utf8' }).stdout.trim()
/** A suffix for the name of a skipped test, or an empty string if it can run. */
export const NO_SSH: string = SSH ? '' : ' (not tried: openssh-client is not installed)'

interface SshClientInit {
  /** The server's line for `known_hosts`. Its first address becomes the host `garden`. */
  readonly knownHosts: string
  readonly keyType?: string
  /** A program, with its arguments, that runs the client on a simulated machine. */
  readonly prefix?: readonly string[]
}

export class SshClient {
  readonly folder: string
  /** The path of the private key. The public one has `.pub` after it. */
  readonly key: string
  readonly env: Record<string, string>
  readonly prefix: readonly string[]

  constructor(folder: string, { knownHosts, keyType = 'ed25519', prefix = [] }: SshClientInit) {
    this.folder = folder
    this.prefix = prefix
    this.key = join(folder, 'key')
    this.env = { HOME: folder, PATH: `${folder}/bin:${process.env['PATH']}` }
    this.addProgram('bin/ssh', [SSH, '-F', join(folder, 'config')])
    const size = keyType === 'rsa' ? ['-b', '2048'] : []
    execFileSync('ssh-keygen', ['-q', '-t', keyType, ...size, '-N', '', '-f', this.key])
    const [, host, port] = /\[([\d.]+)\]:(\d+)/.exec(knownHosts) ?? []
    const config = `IdentityFile ${this.key}
      IdentityAgent none
      BatchMode yes
      UserKnownHostsFile ${folder}/known_hosts
      Host garden
      HostName ${host}
      Port ${port}\n`
    writeFileSync(join(folder, 'config'), config)
    writeFileSync(join(folder, 'known_hosts'), `${knownHosts}\n`)
  }

  /** Writes a script into the client's directory that runs a command. */
  addProgram(path: string, command: readonly string[]): void {
    const script = `#!/bin/sh\nexec ${command.map((word) => `'${word}'`).join(' ')} "$@"\n`
    mkdirSync(dirname(join(this.folder, path)), { recursive: true })
    writeFileSync(join(this.folder, path), script, { mode: 0o755 })
  }

  /** Runs a shell line in the client's directory, and returns its output with its errors. */
  async run(line: string): Promise<string> {
    const args = [...this.prefix, 'sh', '-c', `exec 2>&1; ${line}`]
    const child = spawn('env', args, { cwd: this.folder, env: this.env })
    child.stdin.end()
    const [output] = await Promise.all([text(child.stdout), once(child, 'close')])
    return output
  }
}
