import { codeOf, explainError } from '@mycelium/component'
import type { BulkChannel, Logger } from '@mycelium/interface'
import type { VolumeWrites } from '@mycelium/storage'
import type { Volumes } from '@mycelium/storage/component'
import * as z from 'zod'
import { volumeNameOf } from '../definition.ts'
import { partsOf } from '../../host-protocol/purposes.ts'
import {
  volumeRequest,
  encodeDiskMessage,
  receiveDiskMessage,
} from '../../host-protocol/disk-wire.ts'

/**
 * The duration of the volume's lease as a fraction of the VM's. Each is renewed after a third of
 * its duration, so a failed machine's volume is free no later than its VM.
 */
const TTL_PART = 2 / 3
/** With a shorter lease, a busy daemon would keep losing the volume. */
const TTL_MS_MIN = 2_000

const FINAL: ReadonlySet<unknown> = new Set(['ERR_STORAGE_WRITES_LOST', 'ERR_STORAGE_NOT_FOUND'])

const nbdBlockdev = z.object({ server: z.object({ path: z.string() }), export: z.string() })

export interface ServeDiskDeps {
  readonly volumes: Pick<Volumes, 'attach'>
  readonly logger: Logger
  /** Follows the counters of a VM's volume until the result is disposed of. */
  readonly followVolume?: ((vm: string, writes: VolumeWrites) => Disposable) | undefined
}

/** Serves a VM's volume to its host process for as long as the channel lasts. Never rejects. */
export async function serveDisk(
  { volumes, logger, followVolume }: ServeDiskDeps,
  channel: BulkChannel,
): Promise<void> {
  const { vm } = partsOf(channel.purpose)
  const end = (): void => channel.abort(new Error('the disk is not served any more'))
  // Close at once, or a dead host's successor would wait for the grace period. A live host asks
  // again.
  channel.addEventListener('suspended', end)
  const gone = new AbortController()
  try {
    const { message, ended } = await receiveDiskMessage(channel, volumeRequest)
    void ended.then(() => gone.abort())
    const { id, ttlMs, resume, away } = message
    await using disk = await volumes.attach(volumeNameOf({ name: vm, id }), {
      ttlMs: Math.max(TTL_MS_MIN, Math.floor(ttlMs * TTL_PART)),
      wait: true,
      signal: gone.signal,
      ...(resume !== undefined && { resume }),
      ...(away !== undefined && { away: [away] }),
    })
    using _followed = disk.writes && followVolume?.(vm, disk.writes)
    disk.lease.lost.throwIfAborted()
    disk.lease.lost.addEventListener('abort', end)
    const { server, export: exportName } = nbdBlockdev.parse(disk.blockdev)
    const { continuity, volume } = disk
    const served = { socketPath: server.path, exportName, continuity, sizeBytes: volume.sizeBytes }
    await channel.send(encodeDiskMessage({ type: 'served', ...served }))
    await ended
    end()
  } catch (error) {
    if (gone.signal.aborted) return end()
    const [{ message: why, remedy }, isFinal] = [explainError(error), FINAL.has(codeOf(error))]
    logger.log(isFinal ? 'warn' : 'debug', 'a VM does not get its disk', { vm, why })
    // The host ends the channel when it has read this.
    await channel.send(encodeDiskMessage({ type: 'refused', why, remedy, isFinal })).catch(end)
  }
}
