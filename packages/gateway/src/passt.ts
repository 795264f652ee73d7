import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import type { Defaulted } from '@mycelium/interface'
import { checkFactory } from '@mycelium/interface/arguments'
import { ipv4Bytes } from '@mycelium/interface/ipv4'
import { withClock } from '@mycelium/interface/system'
import { askedInArp, ipv4Target, isTo, parseMac, SOURCE_AT } from './core/ethernet.ts'
import { framesIn, validFrames, selectFrames } from './core/frame-batch.ts'
import { macAt } from './core/frame-shares.ts'
import { localAddressesIn } from './core/local-addresses.ts'
import { corruptsAfterHalfClose } from './core/passt-half-close.ts'
import { PasstMissingError } from './errors.ts'
import { PASST, PasstProcess } from './passt-process.ts'
import type { PasstDeps, PasstGuest, PasstInit, PasstLine, PasstWay } from './passt-types.ts'

/**
 * Loopback, "this network" and link-local addresses, which guests must not reach (RFC 1122,
 * 3.2.1.3; RFC 3927).
 */
const LOCAL = /^(?:0|127|169\.254)\./
const FIB_TRIE = '/proc/net/fib_trie'

/**
 * Returns this machine's addresses from two sources, because Node omits interfaces without a
 * carrier and a sandbox may hide the kernel's table.
 */
function ownAddresses(): ReadonlySet<string> {
  const all = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses)
  const routed = existsSync(FIB_TRIE) ? localAddressesIn(readFileSync(FIB_TRIE, 'latin1')) : []
  return new Set([...all.map(({ address }) => address), ...routed])
}

/**
 * Opens a segment that runs one passt(1) per guest. passt proxies connections from local programs
 * to the guest, and from the guest to anywhere except this machine. It needs no privileges.
 * Connections end with this process.
 *
 * @throws {PasstMissingError} `ERR_GATEWAY_NO_PASST`
 * @throws {RangeError} a value of `init` is malformed
 */
export function openPasst(deps: Defaulted<PasstDeps>, init: PasstInit): PasstWay {
  checkFactory('openPasst', [deps, {}], [init, { address: 'string', mac: 'string' }])
  const version = passtVersion()
  if (version === undefined) throw new PasstMissingError()
  return new PasstGateway(withClock(deps), init, corruptsAfterHalfClose(version))
}

/** Returns true if passt is installed, as {@link openPasst} requires. */
export function hasPasst(): boolean {
  return passtVersion() !== undefined
}

function passtVersion(): string | undefined {
  const { error, stdout, stderr } = spawnSync(PASST, ['--version'], { encoding: 'utf8' })
  return error ? undefined : stdout + stderr
}

interface PasstEntry {
  readonly init: PasstGuest
  readonly mac: Uint8Array
  readonly process: PasstProcess
}

class PasstGateway implements PasstWay {
  readonly #deps: PasstDeps
  readonly #init: PasstInit
  readonly #holdsFins: boolean
  readonly #mac: Uint8Array
  readonly #address: string
  readonly #guests = new Map<string, PasstEntry>()
  #bySource: ReadonlyMap<number, PasstEntry> = new Map()
  /** This machine's addresses, which guests must not reach. */
  #forbidden: ReadonlySet<string> = new Set()
  #deliver: (frames: Uint8Array) => void = () => {}

  constructor(deps: PasstDeps, init: PasstInit, holdsFins: boolean) {
    this.#holdsFins = holdsFins
    this.#deps = deps
    this.#init = init
    this.#mac = parseMac(init.mac)
    this.#address = init.address.replace(/\/.*$/, '')
    ipv4Bytes(this.#address)
  }

  setGuests(guests: readonly PasstGuest[]): void {
    if (guests.length > 0) this.#forbidden = ownAddresses()
    const wanted = new Map(guests.map((guest) => [guest.mac, guest]))
    for (const { mac, address, reachedAt } of guests) {
      parseMac(mac)
      ipv4Bytes(address)
      ipv4Bytes(reachedAt)
    }
    for (const [mac, { init, process }] of this.#guests) {
      if (JSON.stringify(wanted.get(mac)) === JSON.stringify(init)) wanted.delete(mac)
      else {
        process.end()
        this.#guests.delete(mac)
      }
    }
    for (const [mac, init] of wanted) {
      const deliver = (frames: Uint8Array): void => this.#deliver(frames)
      const process = new PasstProcess(
        { ...this.#deps, deliver },
        { ...init, gateway: this.#init, holdsFins: this.#holdsFins },
      )
      this.#guests.set(mac, { init, mac: parseMac(mac), process })
    }
    this.#bySource = new Map([...this.#guests.values()].map((one) => [macAt(one.mac, 0), one]))
  }

  problemOf(mac: string): string | undefined {
    return this.#guests.get(mac)?.process.problem
  }

  lineTo(mac: string): PasstLine | undefined {
    return this.#guests.get(mac)?.process.line
  }

  carries(frame: Uint8Array): boolean {
    const led = this.#senderOf(frame)
    return led !== undefined && led.process.problem === undefined && this.#isForUs(frame)
  }

  /** Sends each frame only to its sender's passt, since every passt would respond to any guest. */
  send(frames: Uint8Array): void {
    const batch = validFrames(frames)
    const ours = batch && selectFrames(batch, (frame) => this.#isForUs(frame))
    if (ours === undefined) return
    const senders = [...framesIn(ours.bytes)].flatMap((frame) => this.#senderOf(frame) ?? [])
    for (const { mac, process } of new Set(senders)) {
      const own = selectFrames(ours, (frame) => isTo(frame.subarray(SOURCE_AT), mac))
      if (own) process.send(own)
    }
  }

  receive(deliver: (frames: Uint8Array) => void): void {
    this.#deliver = deliver
  }

  close(): void {
    this.setGuests([])
  }

  #senderOf(frame: Uint8Array): PasstEntry | undefined {
    return this.#bySource.get(macAt(frame, SOURCE_AT))
  }

  #isForUs(frame: Uint8Array): boolean {
    if (askedInArp(frame)?.address === this.#address) return true
    return isTo(frame, this.#mac) && this.#mayReach(frame)
  }

  /** Blocks local destinations, to which passt would connect as a program of this machine. */
  #mayReach(frame: Uint8Array): boolean {
    const to = ipv4Target(frame)
    return to === undefined || !(LOCAL.test(to) || this.#forbidden.has(to))
  }
}
