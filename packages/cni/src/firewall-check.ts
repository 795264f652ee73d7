import { batchOf, framesIn, sealFrame } from '@mycelium/gateway'
import type { Clock } from '@mycelium/interface'
import { VETH_PREFIX, MAC, NETWORK_NAME } from './constants.ts'
import { gatewayOf } from './core/address-plan.ts'
import type { Range } from './core/ipv4.ts'
import type { PodNetworkFault } from './pod-network-types.ts'

const INTERVAL_MS = 1_000
/** The number of consecutive lost probes that make a fault. A busy daemon may read a reply late. */
const LOST_MIN = 3
/** Each round uses a new source port, or a firewall would treat it as a known connection. */
const PORT_FIRST = 32_768
const PORT_COUNT = 16_384
/** Field offsets in an Ethernet frame with IPv4 and TCP headers, both without options. */
const AT = { type: 12, ip: 14, ttl: 22, protocol: 23, source: 26, target: 30 }
const TCP_AT = { sourcePort: 34, targetPort: 36, sequence: 38, length: 46, flags: 47 }
const FRAME_BYTES = 54
const [TCP, SYN, RESET] = [6, 0x02, 0x04]
/** The forwarding probe goes to the discard port (RFC 863) of an unused address. */
const DISCARD = 9

interface End {
  readonly address: number
  readonly port: number
}

export interface FirewallCheckDeps {
  readonly clock: Clock
  /** Injects frames into the kernel, as if another machine had sent them. */
  send(frames: Uint8Array): void
  /** Returns this machine's pod range and the ports to probe, or undefined to skip a round. */
  subject(): { readonly range: Range; readonly ports: readonly number[] } | undefined
}

/**
 * Detects whether another firewall, such as Docker's or ufw's, drops pod packets, however its rules
 * were made. It injects SYNs from the first address of this machine's range. One is forwarded to
 * the last address, and so returns through the tunnel. The others go to the machine's own ports,
 * which accept or reset. No pod has either address.
 */
export class FirewallCheck implements Disposable {
  readonly #deps: FirewallCheckDeps
  /** How many probes are unanswered, by their target port. */
  #lost = new Map<number, number>()
  #round = 0
  #cancel = (): void => {}

  constructor(deps: FirewallCheckDeps) {
    this.#deps = deps
  }

  get fault(): PodNetworkFault | undefined {
    // The latest probe may still be on its way.
    const lost = [...this.#lost].filter(([, count]) => count > LOST_MIN).map(([port]) => port)
    if (lost.length === 0) return undefined
    const ports = lost.filter((port) => port !== DISCARD)
    const both = [`${VETH_PREFIX}+`, NETWORK_NAME]
    const what = [
      ...(lost.includes(DISCARD) ? ['the forwarded packets of pods'] : []),
      ...(ports.length > 0 ? [`the cluster's packets to port ${ports.join(' and ')}`] : []),
    ]
    const rules = [
      ...(lost.includes(DISCARD) ? ['FORWARD -i', 'FORWARD -o'] : []),
      ...(ports.length > 0 ? ['INPUT -i'] : []),
    ].flatMap((rule) => both.map((name) => `iptables -I ${rule} ${name} -j ACCEPT`))
    return {
      name: 'pods-firewall',
      message: `a firewall, such as Docker's or ufw's, drops ${what.join(', and ')}`,
      fix: `let it accept them, now and at each boot, as by ${rules.join('; ')}`,
    }
  }

  start(): void {
    const { clock } = this.#deps
    this.#probe()
    this.#cancel = clock.schedule(clock.now() + INTERVAL_MS, () => this.start())
  }

  /**
   * Handles frames for unassigned addresses of this machine's range, which include probe replies.
   */
  receive(frames: Uint8Array): void {
    const { range } = this.#deps.subject() ?? {}
    for (const frame of framesIn(frames)) {
      if (!range || frame.length < FRAME_BYTES || frame[AT.protocol] !== TCP) continue
      const view = new DataView(frame.buffer, frame.byteOffset)
      const from = { address: view.getUint32(AT.source), port: view.getUint16(TCP_AT.sourcePort) }
      const to = { address: view.getUint32(AT.target), port: view.getUint16(TCP_AT.targetPort) }
      if (from.address === range[0] && to.address === range[1]) this.#lost.delete(DISCARD)
      if (from.address !== gatewayOf(range) || to.address !== range[0]) continue
      this.#lost.delete(from.port)
      // Send a reset, so that the port keeps no half-open connection.
      if (view.getUint8(TCP_AT.flags) & SYN) this.#deps.send(batchOf([segment(to, from, RESET)]))
    }
  }

  [Symbol.dispose](): void {
    this.#cancel()
    this.#lost.clear()
  }

  #probe(): void {
    const subject = this.#deps.subject()
    if (!subject) return
    const { range, ports } = subject
    const from = { address: range[0], port: PORT_FIRST + (this.#round++ % PORT_COUNT) }
    const targets = [
      { address: range[1], port: DISCARD },
      ...ports.map((port) => ({ address: gatewayOf(range), port })),
    ]
    this.#lost = new Map(targets.map(({ port }) => [port, (this.#lost.get(port) ?? 0) + 1]))
    this.#deps.send(batchOf(targets.map((to) => segment(from, to, SYN))))
  }
}

function segment(from: End, to: End, flags: number): Uint8Array {
  const frame = Buffer.alloc(FRAME_BYTES)
  frame.write(MAC.replaceAll(':', '').repeat(2), 'hex')
  frame.writeUInt16BE(0x0800, AT.type)
  frame[AT.ip] = 0x45
  frame[AT.ttl] = 64
  frame[AT.protocol] = TCP
  frame.writeUInt32BE(from.address, AT.source)
  frame.writeUInt32BE(to.address, AT.target)
  frame.writeUInt16BE(from.port, TCP_AT.sourcePort)
  frame.writeUInt16BE(to.port, TCP_AT.targetPort)
  frame.writeUInt32BE(flags === SYN ? 0 : 1, TCP_AT.sequence)
  frame[TCP_AT.length] = 0x50
  frame[TCP_AT.flags] = flags
  return sealFrame(frame)
}
