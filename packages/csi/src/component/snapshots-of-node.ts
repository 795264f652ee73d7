import type { AbortOptions, BlockVolume } from '@mycelium/interface'
import type { NewVolume, SnapshotView, VolumesOfNode } from '@mycelium/storage/component'
import type { SnapshotStore } from '../volume-store.ts'
import { unlessGone } from './store-of-node.ts'

/** How much is read and written at a time. The replicas flush once for several such pieces. */
const PIECE_BYTES = 4 * 2 ** 20

/** Returns a store on the snapshots of the node's volumes. */
export function snapshotsOf(node: VolumesOfNode): SnapshotStore {
  const { volumes, volumeSnapshots, createVolumeFrom } = node
  const lookUp = async (volume: string, name: string, options: AbortOptions) =>
    (await volumeSnapshots.list(volume, options)).find((one: SnapshotView) => one.name === name)
  const remove: SnapshotStore['remove'] = async (volume, name, options) => {
    if (await lookUp(volume, name, options).catch(unlessGone))
      await volumeSnapshots.remove(volume, name, options)
  }
  return {
    remove,
    take: async (volume, name, options) =>
      (await lookUp(volume, name, options)) ??
      (await volumeSnapshots.take(volume, { name, reason: 'user' }, options)),
    async find(volume, name, options) {
      const found = await lookUp(volume, name, options)
      if (found === undefined) throw new Error(`volume ${volume} has no snapshot ${name}`)
      return found
    },
    async copy(name, wish, { volume, snapshot }, options) {
      const found = await volumes.show(name, options).catch(unlessGone)
      // A clone reads from a snapshot of its own name, which an earlier attempt may have left.
      if (snapshot === undefined) await remove(volume, name, options)
      if (found && found.state !== 'incomplete') return
      if (snapshot === undefined)
        await volumeSnapshots.take(volume, { name, reason: 'clone' }, options)
      try {
        await using source = await volumeSnapshots.open(volume, snapshot ?? name, options)
        if (source.sizeBytes > wish.sizeBytes)
          throw new Error(`the claim must ask for the ${source.sizeBytes} bytes of its source`)
        // SAFETY: the component validates the class, as it does for a command.
        const wanted = { ...wish, name } as NewVolume
        await createVolumeFrom(wanted, (target) => copyData({ source, target }, options), options)
      } finally {
        if (snapshot === undefined) await remove(volume, name, options)
      }
    },
  }
}

/** Copies what is stored, so that the holes stay holes. */
async function copyData(
  { source, target }: Readonly<Record<'source' | 'target', BlockVolume>>,
  options: AbortOptions,
): Promise<void> {
  const buffer = new Uint8Array(PIECE_BYTES)
  for (let at = 0; at < source.sizeBytes;) {
    for (const { length, kind } of await source.extents(at, source.sizeBytes - at, options)) {
      for (let done = 0; kind === 'data' && done < length; done += PIECE_BYTES) {
        const piece = buffer.subarray(0, length - done)
        await source.read(at + done, piece, options)
        await target.write(at + done, piece, options)
      }
      at += length
    }
  }
}
