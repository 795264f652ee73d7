/**
 * Fencing. Ceph lets any number of clients write to an image, so the volume's lease decides:
 *
 * 1. A client gets no request until the lease's record has its address.
 * 2. An owner blocklists all recorded addresses before it starts its own client. That client then
 *    has an OSD map with those entries, and an OSD serves it only after it has the same map.
 * 3. An address is recorded before it is blocklisted. A former owner can no longer change the
 *    record, so it cannot blocklist its successor.
 */
import type { FencingLease } from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import type { VolumeRecord } from '@mycelium/storage'
import { encodeRecord } from '@mycelium/storage/engine'
import type { CephClient } from './client.ts'
import { BLOCKLIST_SECONDS } from './constants.ts'
import { CephCommandError } from './errors.ts'
import type { RbdImage } from './image.ts'

/** Makes all OSDs refuse one client. Its address ends in a nonce, so its machine is not barred. */
export async function blocklist(
  client: CephClient,
  address: string,
  seconds: number,
  signal: AbortSignal,
): Promise<void> {
  await client.run('ceph', ['osd', 'blocklist', 'add', address, String(seconds)], signal)
}

/** The record of a volume whose lease this node holds, with the clients that may write. */
export class Fence {
  readonly image: RbdImage
  readonly lease: FencingLease
  readonly #updates = new Serial()
  #record: VolumeRecord

  constructor(image: RbdImage, lease: FencingLease, record: VolumeRecord) {
    this.image = image
    this.lease = lease
    this.#record = record
  }

  get record(): VolumeRecord {
    return this.#record
  }

  update(change: Partial<VolumeRecord>, signal: AbortSignal): Promise<void> {
    return this.#updates.run(async () => {
      const record = { ...this.#record, ...change }
      await this.lease.update(encodeRecord(record), { signal })
      this.#record = record
    })
  }

  /**
   * Blocklists all former clients. One that was paused for 30 s is no watcher any more, and is only
   * in the record. A record that was restored from a backup may lack one that is a watcher.
   */
  async excludeOthers(signal: AbortSignal): Promise<void> {
    const watchers = await this.image.watchers(signal)
    const clients = [...new Set([...(this.#record.clients ?? []), ...watchers])]
    if (clients.length === 0) return
    await this.update({ clients }, signal)
    await Promise.all(
      clients.map((address) => blocklist(this.image.client, address, BLOCKLIST_SECONDS, signal)),
    )
    await this.update({ clients: [] }, signal)
  }

  /** Records the client that has opened the image since {@link excludeOthers}. */
  async admit(signal: AbortSignal): Promise<void> {
    const clients = await this.image.watchers(signal)
    if (clients.length === 0) throw new CephCommandError('qemu-nbd', null, 'Ceph does not list it')
    await this.update({ clients }, signal)
  }
}
