/** Runs dnsmasq as the DHCP server of a network namespace that a test has made. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** On Debian, only root has its directory on the PATH. */
const PROGRAM = '/usr/sbin/dnsmasq'

/** A suffix for the name of a skipped test, or an empty string if dnsmasq is installed. */
export const NO_DNSMASQ: string = existsSync(PROGRAM)
  ? ''
  : ' (not tried: dnsmasq-base is not installed)'

export interface DnsmasqInit {
  /**
   * A wrapper command that runs a program in the namespace, such as the `prefix` of a drill's
   * machine. It must not be that of a gateway, which cannot ask a server on its own machine.
   */
  readonly prefix: readonly string[]
  /** A directory for the lease file. A later server with the same directory knows the leases. */
  readonly folder: string
  /** The first and the last address to hand out, in a subnet of the namespace's `eth0`. */
  readonly range: readonly [first: string, last: string]
  /** The addresses of DNS names, which it then serves. It forwards no query. @default no DNS */
  readonly names?: Readonly<Record<string, string>>
  /** More options of dnsmasq. */
  readonly options?: readonly string[]
}

/** A line of the lease file. */
export interface DnsmasqLease {
  readonly endsAtSeconds: number
  readonly mac: string
  readonly address: string
  readonly hostName: string
  readonly clientId: string
}

export interface Dnsmasq extends AsyncDisposable {
  leases(): DnsmasqLease[]
  /** Returns what it has logged, which has a line such as `DHCPACK(eth0) ...` for each message. */
  log(): string
  /** Ends the process, and waits until it has exited. Idempotent. */
  stop(): Promise<void>
}

/**
 * Starts dnsmasq without any configuration file, and resolves when it listens.
 * Rejects if `prefix` does not lead to another network namespace.
 */
export async function startDnsmasq(init: DnsmasqInit): Promise<Dnsmasq> {
  const { prefix, folder, range, names, options = [] } = init
  if (namespaceOf(prefix) === namespaceOf([])) {
    throw new TypeError(`prefix must enter another network namespace, got ${prefix.join(' ')}`)
  }
  const file = join(folder, 'dnsmasq.leases')
  const [program = '', ...args] = [
    ...[...prefix, 'setpriv', '--pdeathsig', 'KILL', '--', PROGRAM],
    ...['--no-daemon', '--conf-file=/dev/null', '--no-hosts', '--no-resolv'],
    ...(names ? Object.entries(names).map((pair) => `--host-record=${pair.join()}`) : ['--port=0']),
    ...['--log-facility=-', '--interface=eth0', '--dhcp-authoritative', '--no-ping'],
    ...[`--dhcp-range=${range.join()},1h`, `--dhcp-leasefile=${file}`, ...options],
  ]
  const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'] })
  const closed = once(child, 'close')
  let log = ''
  await new Promise<void>((resolve, reject) => {
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      log += text
      // It logs its range after it has opened its sockets.
      if (log.includes('DHCP, IP range')) resolve()
    })
    closed.then(() => reject(new Error(`dnsmasq ended: ${log}`)), reject)
  })
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL')
    await closed
  }
  return { leases: () => leasesIn(file), log: () => log, stop, [Symbol.asyncDispose]: stop }
}

function namespaceOf(prefix: readonly string[]): string {
  const [program, ...args] = [...prefix, 'readlink', '/proc/self/ns/net']
  return execFileSync(program, args, { encoding: 'utf8' })
}

function leasesIn(file: string): DnsmasqLease[] {
  return (readFileSync(file, 'utf8').match(/^\d+ .*$/gm) ?? []).map((line) => {
    const [endsAt, mac = '', address = '', hostName = '', clientId = ''] = line.split(' ')
    return { endsAtSeconds: Number(endsAt), mac, address, hostName, clientId }
  })
}
