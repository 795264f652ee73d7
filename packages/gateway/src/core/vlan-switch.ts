/** Switches the tagged frames (IEEE 802.1Q) of private networks between their members. */
import { viewOf } from '@mycelium/interface/bytes'
import { parseMac } from './ethernet.ts'
import { addressOf } from './packet.ts'

export interface VlanMember {
  readonly vm: string
  readonly mac: string
  /** The IPv4 addresses that it has in this network. */
  readonly addresses: readonly string[]
}

/** A private network. Two networks may have the same id if they have no member in common. */
export interface Vlan {
  readonly id: number
  readonly members: readonly VlanMember[]
}

interface Port {
  readonly mac: Uint8Array
  /** The VM that has each address of the network. */
  readonly owners: ReadonlyMap<number, string>
}

const SOURCE_MAC_AT = 6
const ID_AT = 14
const ID_MASK = 0x0fff
const TYPE_AT = 16
/** The offsets in a tagged frame of the addresses of IPv4 and of ARP, by EtherType. */
const LAYOUTS = new Map([
  [0x0800, { macsAt: [SOURCE_MAC_AT], fromAt: 30, toAt: 34 }],
  [0x0806, { macsAt: [SOURCE_MAC_AT, 26], fromAt: 32, toAt: 42 }],
])

export function isTagged(frame: Uint8Array): boolean {
  return frame[12] === 0x81 && frame[13] === 0
}

/** Finds the receiver of a frame by its IPv4 address. It learns nothing, so any gateway can. */
export class VlanSwitch {
  #ports: ReadonlyMap<string, Port> = new Map()

  /**
   * Replaces all networks.
   * @throws {RangeError} an address is malformed; then nothing has changed
   */
  set(vlans: readonly Vlan[]): void {
    this.#ports = new Map(
      vlans.flatMap(({ id, members }) => {
        const owners = new Map(
          members.flatMap(({ vm, addresses }) => addresses.map((one) => [addressOf(one), vm])),
        )
        return members.map(({ vm, mac }) => [`${id} ${vm}`, { mac: parseMac(mac), owners }])
      }),
    )
  }

  /**
   * Returns the VM that gets a frame. There is none unless its source addresses are the sender's
   * own and its destination is another member's. A guest would accept a packet for its VM address
   * on any interface, past its firewall.
   */
  receiverOf(sender: string, frame: Uint8Array): string | undefined {
    if (!isTagged(frame) || frame.length < TYPE_AT + 2) return undefined
    const view = viewOf(frame)
    const port = this.#ports.get(`${view.getUint16(ID_AT) & ID_MASK} ${sender}`)
    const layout = LAYOUTS.get(view.getUint16(TYPE_AT))
    if (!port || !layout || frame.length < layout.toAt + 4) return undefined
    const { mac, owners } = port
    const isOwn =
      owners.get(view.getUint32(layout.fromAt)) === sender &&
      layout.macsAt.every((at) => mac.every((byte, index) => frame[at + index] === byte))
    const receiver = owners.get(view.getUint32(layout.toAt))
    return isOwn && receiver !== sender ? receiver : undefined
  }
}
