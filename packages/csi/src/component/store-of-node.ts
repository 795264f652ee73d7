import { codeOf, type NodeContext } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import type { VolumeView } from '@mycelium/storage/component'
import type { VolumeStore } from '../volume-store.ts'

/** Returns a store that calls the node's commands, so the audit log shows what Kubernetes does. */
export function storeOf({ call, membership, members }: NodeContext): VolumeStore {
  const show = (name: string, options: AbortOptions): Promise<VolumeView> =>
    call('volume.show', { name }, options) as Promise<VolumeView>
  const unlessGone = (error: unknown): undefined => {
    if (codeOf(error) !== 'ERR_STORAGE_NOT_FOUND') throw error
  }
  return {
    async make(name, wish, options) {
      const found = await show(name, options).catch(unlessGone)
      if (found?.state === 'incomplete') await call('volume.delete', { name }, options)
      else if (found) return
      await call('volume.create', { ...wish, name }, options)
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
      await call('volume.delete', { name }, options).catch(unlessGone)
    },
  }
}
