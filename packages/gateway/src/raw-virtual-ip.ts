import type { Clock } from '@mycelium/interface'
import { checkFactory, type Shape } from '@mycelium/interface/arguments'
import { withClock } from '@mycelium/interface/system'
import { batchOf, framesIn } from './core/frame-batch.ts'
import { answerTo } from './core/icmp.ts'
import { addressOf, readPacket, UDP } from './core/packet.ts'
import { TcpConnections } from './core/tcp-prompts.ts'
import type { EdgePath } from './edge-path.ts'
import { LanCards } from './lan-cards.ts'
import {
  CardVirtualIp,
  type VirtualIp,
  type VirtualIpInit,
  type VirtualIpDeps,
} from './virtual-ip.ts'

/** The settings of a virtual IP whose packets are not translated. */
export interface RawVirtualIpInit extends VirtualIpInit {
  /** The only UDP port that is delivered. @default none */
  readonly udpPort?: number
  /** The path by which public clients reach `udpPort`, if an edge forwards it. @default none */
  readonly edge?: EdgePath | undefined
  /** Gets the length-prefixed frames for the address. */
  readonly deliver: (frames: Uint8Array) => void
}

/** A virtual IP for a network stack that has the address itself, as in a network namespace. */
export interface RawVirtualIp extends VirtualIp {
  /** Sends those of the length-prefixed frames that come from the address, while it is held. */
  send(frames: Uint8Array): void
}

export const VIRTUAL_IP_INIT = {
  link: 'object',
  address: 'string',
  mac: 'string',
  lease: 'object',
  lasts: 'object?',
  wasHeld: 'boolean?',
  endsAt: 'function?',
} as const

const RAW_VIRTUAL_IP_INIT: Shape<RawVirtualIpInit> = {
  udpPort: 'number?',
  edge: 'object?',
  deliver: 'function',
  ...VIRTUAL_IP_INIT,
}

/** Opens a virtual IP. Throws the system's error in the cases that `whyNoVirtualIp` reports. */
export function openRawVirtualIp(
  deps: { readonly clock?: Clock },
  options: RawVirtualIpInit,
): RawVirtualIp {
  checkFactory('openRawVirtualIp', [deps, {}], [options, RAW_VIRTUAL_IP_INIT])
  const { udpPort, edge: path, deliver, ...init } = options
  const nat: VirtualIpDeps['nat'] = {
    fromLan: (packet) => {
      const { protocol, part, to, frame } = packet
      const isOpen = to.port === udpPort || (udpPort !== undefined && part === 'later')
      if (protocol !== UDP || isOpen) return { toGuest: frame }
      const answer = answerTo(packet)
      return answer ? { answer } : {}
    },
    fromGuest: () => undefined,
  }
  const [{ clock }, own] = [withClock(deps), addressOf(init.address)]
  const [cards, connections] = [new LanCards(), new TcpConnections()]
  const ports = udpPort === undefined ? [] : [udpPort]
  const edge: VirtualIpDeps['edge'] = path && {
    path,
    ports: () => ports,
    receive: (packets) => deliver(batchOf(packets.map(({ frame }) => frame))),
  }
  const parts = { clock, cards, nat, connections, deliver, ...(edge && { edge }) }
  const card = new CardVirtualIp(parts, init)
  return {
    get state() {
      return card.state
    },
    get isClosed() {
      return card.isClosed
    },
    send: (frames) => {
      for (const frame of card.isHeld ? framesIn(frames) : []) {
        const packet = readPacket(frame)
        if (packet?.from.address === own) card.send(packet.to.address, frame)
      }
    },
    close: () => card.close(),
  }
}
