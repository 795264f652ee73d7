/** Drives a guest's virtio balloon. See `hw/virtio/virtio-balloon.c` in QEMU. */
import { fstatSync } from 'node:fs'
import type { Region } from '@mycelium/ram'
import type { Qemu } from './qemu.ts'

export interface BalloonReading {
  /** The RAM that is not in the balloon, as the guest claims. */
  readonly sizeBytes: number
  /**
   * The guest's `MemTotal` and `MemAvailable`, as it has reported them after the previous reading.
   * They are absent until it has a driver for the balloon.
   */
  readonly guest?: { readonly totalBytes: number; readonly availableBytes: number }
}

/** The device by which a guest is asked to leave a part of its RAM unused. */
export interface Balloon {
  /** Returns the bytes of the guest's RAM that take memory on this host. It does not ask QEMU. */
  allocatedBytes(): number
  /** Asks the guest to use only this much of its RAM. The request survives a takeover. */
  resize(bytes: number): Promise<void>
  /** Reads the balloon, and asks the guest for the figures of the next reading. */
  read(): Promise<BalloonReading>
}

const path = '/machine/peripheral/balloon'
/** The unit of `st_blocks`. */
const BLOCK_BYTES = 512
/** QEMU asks the guest at once when its polling is turned on. A day later it would ask again. */
const POLLING_SECONDS = [0, 86_400] as const

interface GuestStats {
  readonly stats: Readonly<Record<'stat-total-memory' | 'stat-available-memory', number>>
}

export class QemuBalloon implements Balloon {
  readonly #qemu: Pick<Qemu, 'qmp'>
  readonly #region: Region

  constructor(qemu: Pick<Qemu, 'qmp'>, region: Region) {
    this.#qemu = qemu
    this.#region = region
  }

  allocatedBytes(): number {
    return fstatSync(this.#region.fd).blocks * BLOCK_BYTES
  }

  async resize(bytes: number): Promise<void> {
    await this.#qemu.qmp.execute('balloon', { value: bytes })
  }

  async read(): Promise<BalloonReading> {
    const { qmp } = this.#qemu
    const { actual: sizeBytes } = await qmp.execute('query-balloon')
    // SAFETY: QEMU lists every statistic. One that the guest has not reported is 2^64 - 1.
    const { stats } = (await qmp.execute('qom-get', {
      path,
      property: 'guest-stats',
    })) as GuestStats
    for (const value of POLLING_SECONDS) {
      await qmp.execute('qom-set', { path, property: 'guest-stats-polling-interval', value })
    }
    const { 'stat-total-memory': totalBytes, 'stat-available-memory': availableBytes } = stats
    const isKnown = 0 <= availableBytes && availableBytes <= totalBytes
    return isKnown && totalBytes <= this.#region.bytes
      ? { sizeBytes, guest: { totalBytes, availableBytes } }
      : { sizeBytes }
  }
}
