import { callerOf, codeOf, type NodeContext } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import type { VOLUME_COMMANDS, VolumesOfNode, VolumeView } from '@mycelium/storage/component'
import type { VolumeStore } from '../volume-store.ts'

/** Handles an error, unless it says more than that the volume does not exist. */
export function unlessGone(error: unknown): undefined {
  if (codeOf(error) !== 'ERR_STORAGE_NOT_FOUND') throw error
}

/** Returns a store that calls the node's commands, so the audit log shows what Kubernetes does. */
export function storeOf(context: NodeContext & VolumesOfNode): VolumeStore {
  const { membership, members, volumeSnapshots } = context
  const call = callerOf<typeof VOLUME_COMMANDS>(context)
  const show = (name: string, options: AbortOptions): Promise<VolumeView> =>
    call('volume.show', { name }, options)
  return {
    async make(name, wish, options) {
      const found = await show(name, options).catch(unlessGone)
      if (found?.state === 'incomplete') await call('volume.delete', { name }, options)
      else if (found) return
      // The wish has the unchecked text of a storage class, which the command validates.
      await context.call('volume.create', { ...wish, name }, options)
    },
    async allow(name, nodes, options) {
      const full = membership.status().network?.authorities ?? []
      const shown = show(name, options)
      const { allow: before = [] } = (await (nodes.length ? shown : shown.catch(unlessGone))) ?? {}
      // A machine that has left the network may stay registered in Kubernetes for a long time.
      const known = members().map(({ node }) => node)
      const allow = nodes.filter((node) => known.includes(node) && !full.includes(node))
      if (allow.join() !== before.join()) await call('volume.change', { name, allow }, options)
    },
    async grow(name, sizeBytes, options) {
      if ((await show(name, options)).sizeBytes < sizeBytes)
        await call('volume.resize', { name, sizeBytes }, options)
    },
    async erase(name, options) {
      // Kubernetes expects a snapshot to outlive its claim, and these go with their volume.
      const snapshots = await volumeSnapshots.list(name, options).catch(unlessGone)
      const kept = snapshots?.find(({ reason }) => reason === 'user')
      if (kept) throw new Error(`the volume stays until its snapshot ${kept.name} is deleted`)
      await call('volume.delete', { name }, options).catch(unlessGone)
    },
  }
}
