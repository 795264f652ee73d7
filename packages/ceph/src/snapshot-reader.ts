import { type AbortOptions, type Clock, VolumeClosedError } from '@mycelium/interface'
import type { Range, SnapshotDisk, VolumeRecord, VolumeSnapshot } from '@mycelium/storage'
import { checkSnapshotId, OwnedVolume, type VolumeDriver } from '@mycelium/storage/engine'
import { SnapshotNotFoundError } from '@mycelium/volume'
import { ImageBlocks } from './blocks.ts'
import { ImageConnection } from './connection.ts'
import { SNAPSHOT_VALID_MS } from './constants.ts'
import { alignRanges } from './core/layout.ts'
import { CephCommandError } from './errors.ts'
import { ImageServer } from './image-server.ts'
import type { RbdImage } from './image.ts'

interface SnapshotSource {
  readonly clock: Clock
  readonly image: RbdImage
  readonly record: VolumeRecord
  /** Without it, an encrypted volume's blocks are returned as they are stored. */
  readonly key?: Uint8Array | undefined
  /** Aborts when the engine stops. */
  readonly stopped: AbortSignal
}

/** Opens a snapshot with a client of its own, which needs no lease. */
export function readSnapshot(
  source: SnapshotSource,
  { id, sizeBytes }: VolumeSnapshot,
): SnapshotDisk {
  checkSnapshotId(id)
  const { clock, image, record, key, stopped } = source
  const closed = new AbortController()
  const signal = AbortSignal.any([stopped, closed.signal])
  const signalWith = (given?: AbortSignal): AbortSignal =>
    given ? AbortSignal.any([signal, given]) : signal
  let listedAt = -Infinity
  const requireSnapshot = async (until: AbortSignal): Promise<void> => {
    const now = clock.now()
    if (!(await image.snapshots(until)).includes(id)) throw new SnapshotNotFoundError(image.id, id)
    listedAt = now
  }
  const start = (): Promise<ImageServer> => ImageServer.start(image, id, signal)
  const connection = new ImageConnection({
    id: image.id,
    logger: undefined,
    signal,
    start,
    isFinal: () => true,
  })
  const blocks = new ImageBlocks(connection, (until) => image.changes({ to: id }, until))
  const { keyCheck: _, ...unencrypted } = record
  const driver: VolumeDriver = {
    record: { ...(key ? record : unencrypted), sizeBytes },
    run: async (operation, given) => {
      const until = signalWith(given)
      const outcome = await blocks.run(operation, until).catch(async (error: unknown) => {
        if (error instanceof CephCommandError) await requireSnapshot(until)
        throw error
      })
      if (clock.now() - listedAt >= SNAPSHOT_VALID_MS) await requireSnapshot(until)
      return outcome
    },
  }
  const volume = new OwnedVolume({
    ...{ id: image.id, writer: undefined, driver, key },
    readSnapshot: (other) => readSnapshot({ ...source, key: undefined }, other),
    close: async () => {
      await connection.disconnect()
      closed.abort(new VolumeClosedError(image.id))
    },
  })
  const changesSince = async (other: string, options?: AbortOptions) => {
    const changes =
      other === id ? [] : await changesBetween(image, [id, other], signalWith(options?.signal))
    return changes && alignRanges(changes, volume)
  }
  return Object.assign(volume, { changesSince })
}

/** Returns undefined unless both snapshots exist until the comparison has ended. */
async function changesBetween(
  image: RbdImage,
  ids: readonly string[],
  signal: AbortSignal,
): Promise<Range[] | undefined> {
  const present = async (): Promise<string[]> =>
    (await image.snapshots(signal)).filter((one) => ids.includes(one))
  const [from, to] = await present()
  if (to === undefined) return undefined
  const changes = await image.changes({ from, to }, signal)
  return (await present()).length === ids.length ? changes : undefined
}
