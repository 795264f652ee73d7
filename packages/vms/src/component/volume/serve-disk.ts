import { codeOf, withRemedy } from '@mycelium/component'
import type { BulkChannel, Logger } from '@mycelium/interface'
import type { Volumes } from '@mycelium/storage/component'
import * as z from 'zod'
import { volumeNameOf } from '../definition.ts'
import { partsOf } from '../purposes.ts'
import { diskWish, encodeDiskMessage, receiveDiskMessage } from './disk-wire.ts'

/**
 * Of the time to live of the VM's lease, for that of its volume. Each is renewed at a third of its
 * own: so the volume of a dead machine is free no later than its VM.
 */
const TTL_PART = 2 / 3
/** With less, a busy daemon would lose the volume again and again. */
const TTL_MS_MIN = 2_000

const FINAL: ReadonlySet<unknown> = new Set(['ERR_STORAGE_WRITES_LOST', 'ERR_STORAGE_NOT_FOUND'])

const nbdBlockdev = z.object({ server: z.object({ path: z.string() }), export: z.string() })

/** In a daemon: serves a host the volume of its VM while its channel lasts. Never rejects. */
export async function serveDisk(
  { volumes, logger }: { readonly volumes: Pick<Volumes, 'attach'>; readonly logger: Logger },
  channel: BulkChannel,
): Promise<void> {
  const { vm } = partsOf(channel.purpose)
  const end = (): void => channel.abort(new Error('the disk is not served any more'))
  // The successor of a dead host would wait out the channel's grace. One that lives asks again.
  channel.addEventListener('suspended', end)
  const gone = new AbortController()
  try {
    const { message, ended } = await receiveDiskMessage(channel, diskWish)
    void ended.then(() => gone.abort())
    const { id, ttlMs, resume, away } = message
    await using disk = await volumes.attach(volumeNameOf({ name: vm, id }), {
      ttlMs: Math.max(TTL_MS_MIN, Math.floor(ttlMs * TTL_PART)),
      wait: true,
      signal: gone.signal,
      ...(resume !== undefined && { resume }),
      ...(away !== undefined && { away: [away] }),
    })
    disk.lease.lost.throwIfAborted()
    disk.lease.lost.addEventListener('abort', end)
    const { server, export: exportName } = nbdBlockdev.parse(disk.blockdev)
    const { continuity } = disk
    await channel.send(
      encodeDiskMessage({ type: 'served', socketPath: server.path, exportName, continuity }),
    )
    await ended
    end()
  } catch (error) {
    if (gone.signal.aborted) return end()
    const [why, isFinal] = [withRemedy(error), FINAL.has(codeOf(error))]
    logger.log(isFinal ? 'warn' : 'debug', 'a VM does not get its disk', { vm, why })
    // The host ends the channel when it has read this.
    await channel.send(encodeDiskMessage({ type: 'refused', why, isFinal })).catch(end)
  }
}
