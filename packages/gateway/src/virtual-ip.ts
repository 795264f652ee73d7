import { existsSync } from 'node:fs'
import type { Clock, FencingLease } from '@mycelium/interface'
import { loadAddon, type NativeTap } from './addon.ts'
import { AddressClaim, type ClaimState } from './core/address-claim.ts'
import { isGroup, parseMac, readArp } from './core/ethernet.ts'
import { FRAME_BYTES_MAX } from './constants.ts'
import { batchOf, framesIn } from './core/frame-batch.ts'
import { type HouseLink, Neighbours } from './core/neighbours.ts'
import { finishedFrames } from './core/offload.ts'
import { addressOf, isOfMachine, readPacket } from './core/packet.ts'
import type { Nat } from './core/nat.ts'

export interface DoorInit {
  readonly link: HouseLink
  /** IPv4. */
  readonly address: string
  /** The same at every gateway that may hold the address, so that clients need not learn anew. */
  readonly mac: string
  /** Looked at before each frame: nothing passes once it has ended. */
  readonly lease: Pick<FencingLease, 'validUntil' | 'lost'>
}

/** An address in the house that leads to guests. It is in this process alone, not in the kernel. */
export interface Door {
  readonly state: ClaimState
  /** By `close`, or because its interface went down. */
  readonly isClosed: boolean
  /** Idempotent. */
  close(): void
}

export interface DoorDeps {
  readonly clock: Clock
  readonly translator: Nat
  /** Frames for guests, each behind its length. */
  deliver(frames: Uint8Array): void
}

const REFUSALS: Readonly<Record<string, string>> = {
  EPERM: 'its daemon does not run as root',
  ENOTSUP: 'it is not on Ethernet',
}

/** Why an interface can have no door, for people; nothing: it can. Sends nothing. */
export function whyNoDoor({ name, mac }: HouseLink): string | undefined {
  // An access point takes one MAC address from each station.
  if (existsSync(`/sys/class/net/${name}/phy80211`)) return 'it is on Wi-Fi'
  try {
    loadAddon()
      .openCard({ name, mac: parseMac(mac) }, () => {})
      .close()
    return undefined
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    return REFUSALS[code] ?? message
  }
}

export class CardDoor implements Door {
  readonly #deps: DoorDeps
  readonly #lease: DoorInit['lease']
  readonly #address: number
  readonly #claim: AddressClaim
  readonly #neighbours: Neighbours
  readonly #card: NativeTap
  #cancelTick = (): void => {}
  isClosed = false

  constructor(deps: DoorDeps, { link, address, mac, lease }: DoorInit) {
    this.#deps = deps
    this.#lease = lease
    this.#address = addressOf(address)
    this.#claim = new AddressClaim({ mac, address })
    this.#neighbours = new Neighbours({ mac, address }, link)
    this.#card = loadAddon().openCard({ name: link.name, mac: parseMac(mac) }, (frames) => {
      if (frames) this.#receive(frames)
      else this.close()
    })
    this.#tick()
  }

  get state(): ClaimState {
    return this.#claim.state
  }

  get isHeld(): boolean {
    return this.state.is === 'held' && this.#mayAct
  }

  send(to: number, frame: Uint8Array): void {
    this.#put(this.#neighbours.send(to, frame, this.#deps.clock.now()))
  }

  close(): void {
    this.isClosed = true
    this.#cancelTick()
    this.#card.close()
  }

  /** By the clock: a process that was frozen finds frames waiting before its timers have run. */
  get #mayAct(): boolean {
    const { lost, validUntil } = this.#lease
    return !this.isClosed && !lost.aborted && this.#deps.clock.now() < validUntil
  }

  #put(frames: readonly (Uint8Array | undefined)[]): void {
    for (const frame of frames) if (frame && this.#mayAct) this.#card.send(frame)
  }

  #tick(): void {
    const { clock } = this.#deps
    this.#put([this.#claim.tick(clock.now())])
    this.#cancelTick = clock.schedule(this.#claim.nextDeadline(), () => this.#tick())
  }

  #receive(batch: Uint8Array): void {
    const frames = [...framesIn(batch)].flatMap(finishedFrames)
    const forGuests = frames.flatMap((frame) => this.#take(frame) ?? [])
    if (forGuests.length > 0) this.#deps.deliver(batchOf(forGuests))
  }

  /** @returns what a guest gets of it */
  #take(frame: Uint8Array): Uint8Array | undefined {
    const now = this.#deps.clock.now()
    const arp = readArp(frame)
    if (arp) {
      this.#put([this.#claim.hear(arp, now)])
      this.#put(this.#neighbours.learn(addressOf(arp.by.address), parseMac(arp.by.mac), now))
      return undefined
    }
    const packet = this.isHeld && frame.length <= FRAME_BYTES_MAX ? readPacket(frame) : undefined
    if (packet?.to.address !== this.#address) return undefined
    const [{ address }, mac] = [packet.from, frame.subarray(6, 12)]
    if (!isOfMachine(address) || isGroup(mac)) return undefined
    this.#put(this.#neighbours.learn(address, mac, now))
    const { toGuest, answer } = this.#deps.translator.fromHouse(packet)
    if (answer) this.send(address, answer)
    return toGuest
  }
}
