/** Where and when each device was last seen. Full nodes keep this in memory, and exchange it. */
import type { UnixMs } from '@mycelium/interface'

/** How long after its handshake a device counts as connected. A session lasts 3 minutes. */
const CONNECTED_MS = 300_000

export interface Handshake {
  readonly publicKey: string
  /** The `ADDRESS:PORT` from which its last packet came. */
  readonly endpoint: string
  readonly handshakeAtMs: number
}

export interface Sighting extends Handshake {
  /** Orders the sightings of one device, even if the holders' clocks differ. */
  readonly sequence: number
}

export class Sightings {
  readonly #byKey = new Map<string, Sighting>()

  get all(): Sighting[] {
    return [...this.#byKey.values()]
  }

  of(publicKey: string): Sighting | undefined {
    return this.#byKey.get(publicKey)
  }

  /** Returns where a new holder should start a handshake, if the device may still be there. */
  endpointOf(publicKey: string, now: UnixMs): string | undefined {
    const seen = this.of(publicKey)
    return seen && now - seen.handshakeAtMs < CONNECTED_MS ? seen.endpoint : undefined
  }

  /** Records what this node's own server reports. */
  observe(handshakes: readonly Handshake[], now: UnixMs): void {
    for (const one of handshakes) {
      const known = this.of(one.publicKey)
      if (known?.endpoint === one.endpoint && known.handshakeAtMs === one.handshakeAtMs) continue
      const sequence = Math.max(Math.floor(now), (known?.sequence ?? 0) + 1)
      this.#byKey.set(one.publicKey, { ...one, sequence })
    }
  }

  /** Takes the newer of another node's sightings. */
  merge(others: readonly Sighting[]): void {
    for (const one of others) {
      if (one.sequence > (this.of(one.publicKey)?.sequence ?? 0))
        this.#byKey.set(one.publicKey, one)
    }
  }

  /** Forgets all devices but these. */
  retain(publicKeys: ReadonlySet<string>): void {
    for (const key of this.#byKey.keys()) if (!publicKeys.has(key)) this.#byKey.delete(key)
  }
}
