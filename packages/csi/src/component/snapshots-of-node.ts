import type { NodeContext } from '@mycelium/component'
import type { AbortOptions, BlockVolume } from '@mycelium/interface'
import type { NewVolume, SnapshotView, VolumesOfNode } from '@mycelium/storage/component'
import type { SnapshotStore } from '../volume-store.ts'
import { unlessGone } from './store-of-node.ts'

/** How much is read and written at a time. The replicas flush once for several such pieces. */
const PIECE_BYTES = 4 * 2 ** 20

type Wish = Parameters<VolumesOfNode['volumeSnapshots']['take']>[1]

/** Returns a store on the snapshots of the node's volumes. It uses no command, so it audits. */
export function snapshotsOf(node: VolumesOfNode & Pick<NodeContext, 'audit'>): SnapshotStore {
  const { volumes, volumeSnapshots, createVolumeFrom, audit } = node
  const take = async (volume: string, wish: Wish, options: AbortOptions) => {
    const taken = await volumeSnapshots.take(volume, wish, options)
    audit.append({ event: 'csi:snapshot-taken', detail: { volume, snapshot: taken.name } })
    return taken
  }
  const lookUp = async (volume: string, name: string, options: AbortOptions) =>
    (await volumeSnapshots.list(volume, options)).find((one: SnapshotView) => one.name === name)
  const remove: SnapshotStore['remove'] = async (volume, name, options) => {
    if (!(await lookUp(volume, name, options).catch(unlessGone))) return
    await volumeSnapshots.remove(volume, name, options)
    audit.append({ event: 'csi:snapshot-removed', detail: { volume, snapshot: name } })
  }
  return {
    remove,
    take: async (volume, name, options) =>
      (await lookUp(volume, name, options)) ??
      (await take(volume, { name, reason: 'user' }, options)),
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
      if (snapshot === undefined) await take(volume, { name, reason: 'clone' }, options)
      try {
        await using source = await volumeSnapshots.open(volume, snapshot ?? name, options)
        if (source.sizeBytes > wish.sizeBytes)
          throw new Error(`the claim must ask for the ${source.sizeBytes} bytes of its source`)
        // SAFETY: the component validates the class, as it does for a command.
        const wanted = { ...wish, name } as NewVolume
        await createVolumeFrom(wanted, (target) => copyData({ source, target }, options), options)
        const detail = { volume, snapshot: snapshot ?? name, to: name }
        audit.append({ event: 'csi:snapshot-copied', detail })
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
