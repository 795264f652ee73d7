import type { Clock } from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'
import { framesIn, passingFrames, selectFrames } from './core/frame-batch.ts'
import { addressOf, readPacket } from './core/packet.ts'
import { type PublishedPort, Nat } from './core/nat.ts'
import { CardDoor, type Door, type DoorInit } from './virtual-ip.ts'
import type { Segment } from './tap.ts'

/** A segment whose guests are reachable at virtual IPs ("doors") on this machine's LAN. */
export interface DoorSegment extends Segment {
  /**
   * Replaces the published ports. Call it on every gateway of a guest, even one that holds no
   * virtual IP, so that none forwards the guest's replies untranslated.
   *
   * @throws {RangeError} an address is malformed; then nothing has changed
   */
  publish(ports: readonly PublishedPort[]): void
  /**
   * Claims a virtual IP as soon as ARP probes find it free. Throws the system's error in the cases
   * that `whyNoDoor` reports.
   */
  open(init: DoorInit): Door
}

/**
 * Adds virtual IPs ("doors") to a segment.
 * @param segment - the result takes ownership of it
 * @param deps - `clock` must be the clock of the leases
 */
export function withDoors(segment: Segment, deps: { readonly clock?: Clock } = {}): DoorSegment {
  return new TranslatingSegment(segment, withClock(deps).clock)
}

class TranslatingSegment implements DoorSegment {
  readonly #segment: Segment
  readonly #clock: Clock
  readonly #translator = new Nat()
  readonly #doors = new Map<number, CardDoor>()
  #deliver: (frames: Uint8Array) => void = () => {}

  constructor(segment: Segment, clock: Clock) {
    this.#segment = segment
    this.#clock = clock
  }

  publish(ports: readonly PublishedPort[]): void {
    this.#translator.publish(ports)
  }

  open(init: DoorInit): Door {
    const address = addressOf(init.address)
    this.#doors.get(address)?.close()
    for (const [other, { isClosed }] of this.#doors) if (isClosed) this.#doors.delete(other)
    const deliver = (frames: Uint8Array): void => this.#deliver(frames)
    const door = new CardDoor({ clock: this.#clock, translator: this.#translator, deliver }, init)
    this.#doors.set(address, door)
    return door
  }

  send(frames: Uint8Array): void {
    if (this.#translator.isEmpty) return this.#segment.send(frames)
    const batch = passingFrames(frames)
    const others = batch && selectFrames(batch, (frame) => !this.#takes(frame))
    if (others) this.#segment.send(others.bytes)
  }

  receive(deliver: (frames: Uint8Array) => void, lost: (error: Error) => void): void {
    this.#deliver = deliver
    this.#segment.receive((frames) => {
      for (const frame of this.#translator.isEmpty ? [] : framesIn(frames)) {
        const packet = readPacket(frame)
        if (packet) this.#translator.fromSegment(packet)
      }
      deliver(frames)
    }, lost)
  }

  close(): void {
    for (const door of this.#doors.values()) door.close()
    this.#segment.close()
  }

  #takes(sent: Uint8Array): boolean {
    const packet = readPacket(sent)
    const isHeld = (address: number): boolean => this.#doors.get(address)?.isHeld === true
    const outgoing = packet && this.#translator.fromGuest(packet, isHeld)
    for (const { from, to, frame } of outgoing ?? []) this.#doors.get(from)?.send(to, frame)
    return outgoing !== undefined
  }
}
