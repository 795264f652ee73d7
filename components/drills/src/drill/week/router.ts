import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import type { Place } from '../wire.ts'

/** On Debian, only root has its directory on the PATH. */
const DNSMASQ = '/usr/sbin/dnsmasq'

/** Two pools in the test subnet, above the machines' addresses. */
const POOLS = ['10.203.0.100,10.203.0.149', '10.203.0.150,10.203.0.199'] as const
/** Clients renew their leases this often, and so notice a new server. */
const RENEW_SECONDS = 20

/** The DHCP server of the test LAN. */
export class Router implements AsyncDisposable {
  readonly #place: Place
  #server: { readonly process: ChildProcess; readonly closed: Promise<unknown> } | undefined
  #starts = 0

  constructor(place: Place) {
    this.#place = place
  }

  /** Starts a server in place of the running one. It knows no lease, and has the other pool. */
  async replace(): Promise<void> {
    await this[Symbol.asyncDispose]()
    const [program = '', ...args] = [
      ...[...this.#place.prefix, DNSMASQ, '--no-daemon', '--conf-file=/dev/null', '--port=0'],
      ...['--interface=eth0', '--dhcp-authoritative', '--no-ping', '--leasefile-ro'],
      `--dhcp-range=${POOLS[this.#starts++ % POOLS.length]},1h`,
      `--dhcp-option=option:T1,${RENEW_SECONDS}`,
    ]
    const process = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'], detached: true })
    const closed = once(process, 'close')
    this.#server = { process, closed }
    let log = ''
    await new Promise<void>((resolve, reject) => {
      process.stderr.setEncoding('utf8').on('data', (text: string) => {
        // It logs its range after it has opened its sockets.
        if (text.includes('DHCP, IP range')) resolve()
        log = text
      })
      closed.then(() => reject(new Error(`dnsmasq ended: ${log.trim()}`)), reject)
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server?.process.kill('SIGKILL')
    await this.#server?.closed
  }
}
