/** Drives a guest's virtio balloon. See `hw/virtio/virtio-balloon.c` in QEMU. */
import { fstatSync } from 'node:fs'
import type { Region } from '@mycelium/ram'
import type { Balloon, BalloonReading } from '../host-types.ts'
import type { Qemu } from './qemu-types.ts'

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
