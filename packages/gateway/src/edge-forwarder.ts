/**
 * The packet path of an edge (ADR 154). An nftables rule hands the packets for its ports to a TAP
 * interface before the kernel's IP stack sees them, and replies leave by a raw socket. Neither
 * needs to know a connection.
 */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { Clock, Defaulted } from '@mycelium/interface'
import { checkFactory } from '@mycelium/interface/arguments'
import { pause, withClock } from '@mycelium/interface/system'
import { loadAddon } from './addon.ts'
import { ConnectionLimit, EDGE_PORTS, inboundFlowOf, outboundFlowOf } from './core/edge-filter.ts'
import { parseMac } from './core/ethernet.ts'
import { fragmentsOf } from './core/fragments.ts'
import { framesIn } from './core/frame-batch.ts'
import type { LanLink } from './core/neighbours.ts'
import { addressOf, IP_AT, readPacket } from './core/packet.ts'
import { MTU_DEFAULT, openTap } from './tap.ts'

const TABLE = 'netdev mycelium_edge'
/** Adding the table first makes its deletion succeed in any case. */
const NO_TABLE = `add table ${TABLE}\ndelete table ${TABLE}\n`
const INTERFACE_NAME = /^[\w.-]{1,15}$/
const NFT_MS_MAX = 20_000
/** How often the rule is looked for. A reload of nftables usually deletes all tables. */
const RULE_CHECK_MS = 5_000

export interface EdgeForwarderDeps {
  readonly clock: Clock
  /** Gets the clients' Ethernet frames for one port. */
  readonly deliver: (port: number, frames: readonly Uint8Array[]) => void
  /** Is called if its interface or its rule is gone for good. It is then of no more use. */
  readonly lost: (error: Error) => void
}

export interface EdgeForwarder extends Disposable {
  /** The edge's address on its interface, and the MTU that gateways must keep to. */
  readonly address: string
  readonly mtu: number
  /** Sends those frames to their clients that come from this address and from such a port. */
  send(frames: Iterable<Uint8Array>, mayUse: (port: number) => boolean): void
}

/**
 * Takes over the edge's ports on an Ethernet interface. The rule outlasts the forwarder, so that
 * the kernel resets no connection during a restart. {@link removeEdgeRules} gives the ports back.
 *
 * Rejects with `ERR_GATEWAY_TAP` without root, and with the error of `nft`.
 */
export async function openEdgeForwarder(
  given: Defaulted<EdgeForwarderDeps>,
  init: { readonly link: LanLink },
): Promise<EdgeForwarder> {
  checkFactory(
    'openEdgeForwarder',
    [given, { deliver: 'function', lost: 'function' }],
    [init, { link: 'object' }],
  )
  const [deps, { link }] = [withClock(given), init]
  const { name } = link
  if (!INTERFACE_NAME.test(name)) throw new RangeError(`link must have a plain name, got ${name}`)
  const [own, mac] = [addressOf(link.address), parseMac(link.mac)]
  const address = link.address.replace(/\/.*/, '')
  const mtu = Math.min(link.mtu ?? Infinity, MTU_DEFAULT)
  const tap = openTap({ name: 'mycelium-edge%d' })
  let card: ReturnType<ReturnType<typeof loadAddon>['openCard']> | undefined
  const closed = new AbortController()
  const close = (): void => {
    closed.abort()
    for (const one of [tap, card]) one?.close()
  }
  const rules = rulesOf({ name, address, tap: tap.name })
  try {
    card = loadAddon().openCard({ name }, (frames, error) => {
      if (frames === undefined) deps.lost(new Error(`${name} has gone down`, { cause: error }))
    })
    tap.receive(receiverOf(deps), deps.lost)
    await nft(rules)
  } catch (error) {
    close()
    throw error
  }
  keepRules(deps.clock, rules, closed.signal).catch((cause: unknown) => {
    if (!closed.signal.aborted) deps.lost(new Error('its rule cannot be restored', { cause }))
  })
  const send: EdgeForwarder['send'] = (frames, mayUse) => {
    for (const frame of frames) {
      const packet = readPacket(frame)
      const flow = packet?.from.address === own ? outboundFlowOf(packet) : undefined
      if (packet === undefined || flow === undefined || !mayUse(flow.port)) continue
      // The card passes a frame for the machine's own MAC address to the kernel, which routes it.
      frame.set(mac)
      const isTooLong = packet.frame.length - IP_AT > mtu
      for (const one of isTooLong ? (fragmentsOf(packet, mtu) ?? []) : [packet.frame])
        card.send(one)
    }
  }
  return { address, mtu, send, [Symbol.dispose]: close }
}

/** Gives the edge's ports back to the kernel. Rejects with the error of `nft`. */
export async function removeEdgeRules(): Promise<void> {
  await nft(NO_TABLE)
}

/** Restores the rule whenever another program has deleted it. Rejects with the error of `nft`. */
async function keepRules(clock: Clock, rules: string, signal: AbortSignal): Promise<void> {
  for (;;) {
    await pause(RULE_CHECK_MS, signal, clock)
    if (signal.aborted) return
    await nft(`list table ${TABLE}\n`).catch(() => (signal.aborted ? undefined : nft(rules)))
  }
}

function receiverOf({ clock, deliver }: EdgeForwarderDeps): (frames: Uint8Array) => void {
  const limit = new ConnectionLimit()
  return (frames) => {
    const [now, byPort] = [clock.now(), new Map<number, Uint8Array[]>()]
    for (const frame of framesIn(frames)) {
      const packet = readPacket(frame)
      const flow = packet && inboundFlowOf(packet)
      if (!flow || !limit.allows(packet, now)) continue
      if (!byPort.get(flow.port)?.push(packet.frame)) byPort.set(flow.port, [packet.frame])
    }
    for (const [port, some] of byPort) deliver(port, some)
  }
}

function rulesOf({ name, address, tap }: Record<'name' | 'address' | 'tap', string>): string {
  const tcpPorts = `{ ${EDGE_PORTS.http}, ${EDGE_PORTS.https} }`
  const matches = [
    `tcp dport ${tcpPorts}`,
    'ip protocol udp ip frag-off & 0x1fff != 0',
    `udp dport ${EDGE_PORTS.vpn}`,
    // The protocol and the source port of the packet that the error quotes.
    `icmp type destination-unreachable @th,136,8 6 @th,224,16 ${tcpPorts}`,
  ]
  return `${NO_TABLE}table ${TABLE} {
  chain ingress {
    type filter hook ingress device "${name}" priority 0
${matches.map((match) => `    ip daddr ${address} ${match} fwd to "${tap}"`).join('\n')}
  }
}
`
}

async function nft(script: string): Promise<void> {
  const env = { PATH: `${process.env['PATH']}:/usr/sbin:/sbin` }
  const running = promisify(execFile)('nft', ['-f', '-'], { env, timeout: NFT_MS_MAX })
  // The exit status reports a program that has not read its input.
  running.child.stdin?.on('error', () => {}).end(script)
  await running
}
