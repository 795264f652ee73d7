/** A phone with WireGuard, in a network namespace whose only link leads to a router. */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { connect } from 'node:net'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { prepareWireGuardProgram } from '@mycelium/images'

/** The router's public address. */
export const ROUTER = '198.51.100.1'

interface Place {
  readonly prefix: readonly string[]
}

export function shell({ prefix: [program = '', ...args] }: Place, ...lines: string[]): string {
  return execFileSync(program, [...args, 'sh', '-ec', lines.join('\n')], { encoding: 'utf8' })
}

export class VpnDevice {
  readonly prefix: readonly string[]
  readonly address: string
  readonly #socket: string

  private constructor(pid: number | undefined, address: string) {
    this.prefix = ['nsenter', `--net=/proc/${pid}/ns/net`]
    this.address = address
    this.#socket = `/proc/${pid}/root/run/wireguard/phone.sock`
  }

  /** Imports a configuration file, as the app does. The router has the bridge `wan`. */
  static async start(router: Place, config: string, index: number): Promise<VpnDevice> {
    const value = (name: string): string =>
      new RegExp(`^${name} = (.+)`, 'm').exec(config)?.[1] ?? assert.fail(`no ${name}`)
    const key = (name: string): string => Buffer.from(value(name), 'base64').toString('hex')
    const { command } = await prepareWireGuardProgram()
    const script = 'mount -t tmpfs tmpfs /run; echo; exec "$@" --foreground phone > /dev/null'
    const child = spawn('unshare', ['--net', '--mount', 'sh', '-ec', script, 'sh', ...command])
    await once(child.stdout, 'data')
    const device = new VpnDevice(child.pid, value('Address').replace('/32', ''))
    while (!existsSync(device.#socket) && child.exitCode === null) await setTimeout(10)
    shell(router, `ip link add wan${index} up master wan type veth peer eth0 netns ${child.pid}`)
    shell(
      device,
      `ip address add ${ROUTER}${index}/24 dev eth0; ip link set eth0 up`,
      `ip address add ${value('Address')} dev phone; ip link set phone mtu ${value('MTU')} up`,
      'ip route add default dev phone',
    )
    await device.#request(
      'set=1',
      `private_key=${key('PrivateKey')}`,
      `public_key=${key('PublicKey')}`,
      `endpoint=${value('Endpoint')}`,
      ...value('AllowedIPs')
        .split(', ')
        .map((subnet) => `allowed_ip=${subnet}`),
      `persistent_keepalive_interval=${value('PersistentKeepalive')}`,
    )
    return device
  }

  /** Returns a text that changes with each handshake. */
  async lastHandshake(): Promise<string> {
    return String((await this.#request('get=1')).match(/last_handshake.*/g))
  }

  /** Runs a script of Node on the device. `ask` writes a line to it, and `next` reads one. */
  run(script: string) {
    const [program = '', ...args] = [...this.prefix, process.execPath, '-e', script]
    const child = spawn(program, args)
    const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
    const next = async (): Promise<string> => String((await lines.next()).value)
    const ask = (line: string): Promise<string> => {
      child.stdin.write(`${line}\n`)
      return next()
    }
    return { next, ask }
  }

  /** Tries a TCP port. Resolves to `open`, `silent` or an error code. */
  knock(host: string, port: number): Promise<string> {
    return this.run(`const end = (word) => process.exit(console.log(word))
      net.connect(${port}, '${host}', () => end('open')).on('error', ({ code }) => end(code))
      setTimeout(end, 500, 'silent')`).next()
  }

  /** Resolves to the addresses of a name, or to an error code. */
  resolve(name: string, server: string): Promise<string> {
    return this.run(`dns.setServers(['${server}'])
      dns.resolve4('${name}', (error, all) => console.log(error?.code ?? all.join()))`).next()
  }

  async #request(...lines: string[]): Promise<string> {
    const response = await text(connect(this.#socket).end(`${lines.join('\n')}\n\n`))
    assert.match(response, /^errno=0$/m)
    return response
  }
}
