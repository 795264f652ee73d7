/**
 * The LAN of the stock machines. This process is a laptop on it. A router serves DHCP and DNS, and
 * has one more address, which stands for a server on the Internet. No route leads any further.
 */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { startDnsmasq } from '../../test-support/dnsmasq.ts'
import { currentSite } from './isolation.ts'

const SUBNET = '192.168.78'
/** The server beyond the router. */
export const SERVER = { name: 'registry.home.test', address: '198.51.100.10' } as const

export interface Lan {
  /** The directory that each machine has at `/mnt/nas`. */
  readonly nas: string
  /** A wrapper command that runs a program on the server. */
  readonly atServer: readonly string[]
  /**
   * Gives the network namespace of a process an interface `eth0` on the LAN.
   * @param port - the port of the switch, from 0 to 9, which also selects the MAC address
   * @returns a function that removes the interface, once the namespace has no processes
   */
  plug(port: number, pid: number): () => void
  /** Takes the link of a port down. */
  cut(port: number): void
}

export async function createLan(): Promise<Lan> {
  const { directory } = currentSite()
  const nas = join(directory, 'nas')
  mkdirSync(nas)
  ip([], 'link set lo up', 'link add switch address 02:78:00:00:01:00 up type bridge')
  ip([], `address add ${SUBNET}.2/24 dev switch`, `route add default via ${SUBNET}.1`)

  const router = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec sleep infinity'])
  await once(router.stdout, 'data')
  assert(router.pid)
  plug(0, router.pid)
  const atServer = ['nsenter', `--net=/proc/${router.pid}/ns/net`]
  ip(atServer, 'link set lo up', `address add ${SERVER.address}/32 dev lo`)
  ip(atServer, 'link set eth0 up', `address add ${SUBNET}.1/24 dev eth0`)
  await startDnsmasq({
    prefix: atServer,
    folder: directory,
    range: [`${SUBNET}.100`, `${SUBNET}.199`],
    names: { [SERVER.name]: SERVER.address },
  })
  return { nas, atServer, plug, cut: (port) => ip([], `link set port${port} down`) }
}

function plug(port: number, pid: number): () => void {
  // An open namespace keeps its interface. The kernel would otherwise remove it at some later time.
  const namespace = openSync(`/proc/${pid}/ns/net`, 'r')
  const peer = `name eth0 address 02:78:00:00:00:0${port} netns ${pid}`
  ip([], `link add port${port} up master switch type veth peer ${peer}`)
  return () => {
    ip([], `link delete port${port}`)
    closeSync(namespace)
  }
}

function ip(prefix: readonly string[], ...commands: readonly string[]): void {
  const [program = '', ...args] = [...prefix, 'ip', '-batch', '-']
  execFileSync(program, args, { input: commands.join('\n') })
}
