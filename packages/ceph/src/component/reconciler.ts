import { isDeepStrictEqual } from 'node:util'
import { isFullNode } from '@mycelium/component'
import { CEPH_KEY } from '@mycelium/storage/component'
import type { HandlersDeps } from './handlers.ts'
import { clusterOf, type ClusterRecord, holdersOf, sealedFor } from './store.ts'

/** Applies a changed record, retries a failed start, and seals the key for new full nodes. */
export async function reconcile(
  { context, store, provider }: HandlersDeps,
  signal: AbortSignal,
): Promise<void> {
  const [record] = store.values
  if (!isDeepStrictEqual(record, provider.record) || (provider.isHolder && provider.failure))
    await provider.follow()
  if (!record || !isFullNode(context) || !(context.membership.node in record.keys)) return
  if (isDeepStrictEqual(holdersOf(record, context), Object.keys(record.keys))) return
  const reseal = (now: ClusterRecord | undefined) => ({
    value: now && sealedFor(now, clusterOf(now, context).key, holdersOf(now, context)),
  })
  await store.update(CEPH_KEY, reseal, { signal })
}
