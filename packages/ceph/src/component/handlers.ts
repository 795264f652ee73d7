import { join } from 'node:path'
import {
  callerOf,
  ConflictError,
  type InputOf,
  NotReadyError,
  requireFullNode,
  UsageError,
} from '@mycelium/component'
import { openPrivateFolder } from '@mycelium/disk'
import { unlessAborted, withTimeout } from '@mycelium/interface/system'
import { StorageNoEngineError } from '@mycelium/storage'
import { CEPH_KEY, type VOLUME_COMMANDS } from '@mycelium/storage/component'
import { RbdEngine } from '../ceph-engine.ts'
import { CephClient } from '../client.ts'
import { readReport, tryVolume } from '../cluster-checks.ts'
import { TRIAL_FOLDER } from '../constants.ts'
import type { CephCluster } from '../core/cluster.ts'
import { isMissing } from '../image.ts'
import { type CEPH_COMMANDS, type CephView, TRIAL_MS_MAX } from './commands.ts'
import type { NodeProvider } from './provider.ts'
import { USER_KEY } from './secret.ts'
import type { ClusterRecord, ClusterStore, Context } from './store.ts'

export interface HandlersDeps {
  readonly context: Context
  readonly store: ClusterStore
  readonly provider: NodeProvider
}

export async function addCluster(
  deps: HandlersDeps,
  { key, allow, ...given }: InputOf<(typeof CEPH_COMMANDS)['ceph.add']>,
  signal: AbortSignal,
): Promise<CephView> {
  const { context, store } = deps
  requireFullNode(context, 'change the Ceph cluster')
  const stranger = allow?.find((one) => !context.members().some(({ node }) => node === one))
  if (stranger) throw new UsageError(`${stranger} is not a known member: see mycelium nodes`)
  const fsid = await testCluster(context, { ...given, key }, signal)
  const decide = (now: ClusterRecord | undefined) => {
    if (now && (now.fsid !== fsid || now.pool !== given.pool)) {
      throw new ConflictError(`this network uses the pool ${now.pool} of the cluster ${now.fsid}`, {
        remedy: 'to use another one, first mycelium ceph remove',
      })
    }
    // A node that was revoked is no longer allowed.
    const holders = now ? USER_KEY.dueHoldersOf(context, now) : []
    const allowed = allow ?? now?.allow.filter((node) => holders.includes(node)) ?? []
    const record: ClusterRecord = { ...now, ...given, version: 1, fsid, allow: allowed, keys: {} }
    return { value: USER_KEY.seal(context, record, Buffer.from(key), { previous: now }) }
  }
  await store.update(CEPH_KEY, decide, { signal })
  return await showCluster(deps, signal)
}

export async function showCluster(
  { provider }: HandlersDeps,
  signal: AbortSignal,
): Promise<CephView> {
  await unlessAborted(
    provider.follow().then(() => provider.monitor?.check({ isThorough: true })),
    signal,
  )
  const { view } = provider
  if (view === undefined) throw new StorageNoEngineError()
  return view
}

export async function removeCluster(
  { context, store, provider }: HandlersDeps,
  { force }: { readonly force: boolean },
  signal: AbortSignal,
): Promise<Record<string, never>> {
  requireFullNode(context, 'change the Ceph cluster')
  const { volumes } = await callerOf<typeof VOLUME_COMMANDS>(context)('volume.list', {}, { signal })
  const stored = volumes.filter(({ engine, movesTo }) => engine === 'ceph' || movesTo === 'ceph')
  const used = stored.find(({ usedOn }) => usedOn !== undefined)
  if (used) throw new ConflictError(`volume ${used.name} is on Ceph, and in use on ${used.usedOn}`)
  if (stored.length > 0 && !force) {
    throw new ConflictError(`Ceph has the volumes ${stored.map(({ name }) => name).join(', ')}`, {
      remedy: 'move or delete them, or give --force if the cluster is gone for good',
    })
  }
  await store.update(CEPH_KEY, (now) => ({ value: undefined, isUnchanged: !now }), { signal })
  await provider.follow()
  return {}
}

/** Tests a cluster apart from the running engine, and returns its id. */
async function testCluster(
  context: Context,
  cluster: CephCluster,
  signal: AbortSignal,
): Promise<string> {
  const { folder, clock, membership } = context
  const { pool } = cluster
  await openPrivateFolder(folder)
  const client = new CephClient(join(folder, TRIAL_FOLDER), cluster)
  await using engine = new RbdEngine({ ...context, self: membership.node }, client)
  await engine.start()
  const createError = (): Error =>
    new NotReadyError(`the pool ${pool} takes no writes`, {
      fix: 'see ceph health detail, and check the network to the OSDs',
    })
  return await withTimeout({ clock, ms: TRIAL_MS_MAX, signal, createError }, async (until) => {
    await tryVolume(client, until).catch((cause: unknown) => {
      if (!isMissing(cause)) throw cause
      throw new UsageError(`Ceph has no pool ${pool}: see ceph osd pool ls`, { cause })
    })
    return (await readReport(client, until)).fsid
  })
}
