import { checkReleasedOptions } from '@mycelium/interface/arguments'
import { loadAddon, type NativeTap } from './addon.ts'
import { TapError } from './errors.ts'

/**
 * The outside network of a gateway's VMs: a TAP interface, or anything else that carries Ethernet
 * frames. An array holds several frames, each with a 4-byte big-endian length prefix.
 */
export interface Segment {
  /** Sends the frames, and drops those for which there is no room. */
  send(frames: Uint8Array): void
  /**
   * Starts to pass inbound frames to `deliver`. `lost` is called if the segment fails. Call it
   * once.
   */
  receive(deliver: (frames: Uint8Array) => void, lost: (error: Error) => void): void
  /** Closes the segment. Idempotent. */
  close(): void
}

export interface TapInit {
  /**
   * The interface name, at most 15 characters. `%d` is replaced by the first free number.
   * @default 'mycelium%d'
   */
  readonly name?: string
  /**
   * This machine's IPv4 address on the interface with its prefix length, such as `10.77.0.1/24`.
   * @default none
   */
  readonly address?: string
  /**
   * The MTU, from 68 to 9,000. It should match that of the guests' cards, which is 1,500 unless a
   * guest changes it.
   * @default 1_500
   */
  readonly mtu?: number
}

/** A TAP interface whose frames this process sends and receives. */
export interface Tap extends Segment {
  readonly name: string
}

export const MTU_DEFAULT = 1_500

/**
 * Creates a TAP interface in this process's network namespace and brings it up. It is removed by
 * `close` or when the process exits. No external program such as `ip` is needed.
 *
 * @throws {TapError} `ERR_GATEWAY_TAP`: the system refuses; `fix` says what to do
 * @throws {AddonMissingError} `ERR_GATEWAY_NO_ADDON`
 * @throws {RangeError} a value of `init` is out of its range
 */
export function openTap(init: TapInit = {}): Tap {
  checkReleasedOptions('openTap', init, { name: 'string?', address: 'string?', mtu: 'number?' })
  const { name = 'mycelium%d', address, mtu = MTU_DEFAULT } = init
  const { host, prefixLength } = parseAddress(address)
  const addon = loadAddon()
  // Frames are dropped until `receive` is called.
  let deliver: (frames: Uint8Array) => void = () => {}
  let lose: (error: Error) => void = () => {}
  let tap: NativeTap
  try {
    tap = addon.openTap({ name, mtu, address: host, prefixLength }, (frames, cause) => {
      if (frames) deliver(frames)
      else
        lose(new TapError({ name: tap.name, reason: 'it was deleted', fix: FIX_LOST }, { cause }))
    })
  } catch (error) {
    throw refusal(name, error)
  }
  return {
    name: tap.name,
    send: (frames) => {
      tap.send(frames)
    },
    receive: (next, lost) => {
      deliver = next
      lose = lost
    },
    close: () => {
      tap.close()
    },
  }
}

function parseAddress(text: string | undefined): { host: string; prefixLength: number } {
  if (text === undefined) return { host: '', prefixLength: 0 }
  const [, host = '', length = ''] = /^([\d.]+)\/(\d{1,2})$/.exec(text) ?? []
  if (host === '') throw new RangeError(`address must be like 10.77.0.1/24, got ${text}`)
  return { host, prefixLength: Number(length) }
}

/** Converts a system error into a `TapError` with a remedy. */
function refusal(name: string, error: unknown): unknown {
  const { code, syscall } = error as NodeJS.ErrnoException
  if (syscall === undefined || code === undefined) return error
  const fix = FIXES[`${syscall} ${code}`] ?? FIXES[syscall] ?? 'run it as root'
  return new TapError({ name, reason: `${syscall}: ${code}`, fix }, { cause: error })
}

const FIX_LOST = 'restart the gateway'
const NEEDS_RIGHTS =
  'run it as root, or in a network namespace of its own (unshare --user --map-root-user --net)'
const FIXES: Readonly<Record<string, string>> = {
  'open ENOENT': 'load the module: sudo modprobe tun',
  'open ENODEV': 'load the module: sudo modprobe tun',
  open: 'run it as root, or let its user open the device: sudo chmod 666 /dev/net/tun',
  'TUNSETIFF EBUSY': 'choose another name, or stop the program that uses this interface',
  TUNSETIFF: NEEDS_RIGHTS,
}
