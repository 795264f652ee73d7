/** Tests a cluster, and reads its health. */
import { randomBytes } from 'node:crypto'
import { BLOCK_BYTES } from '@mycelium/storage/engine'
import type { CephClient } from './client.ts'
import type { ClusterReport } from './core/health.ts'
import { CephCommandError } from './errors.ts'
import { blocklist } from './fence.ts'
import { ImageServer } from './image-server.ts'
import { RbdImage } from './image.ts'

/** The empty object that health checks write. */
const PROBE_OBJECT = 'mycelium.probe'
/** The client of the trial has ended, so its entry on the blocklist need not last. */
const TRIAL_BLOCKLIST_SECONDS = 60

interface Usage {
  readonly pools: readonly {
    readonly name: string
    readonly stats: Readonly<Record<'max_avail' | 'quota_bytes' | 'stored', number>>
  }[]
}

export async function readReport(client: CephClient, signal: AbortSignal): Promise<ClusterReport> {
  type Status = ClusterReport & { readonly mgrmap: { readonly available: boolean } }
  const { fsid, health, mgrmap } = await client.query<Status>('ceph', ['status'], signal)
  if (!mgrmap.available) return { fsid, health }
  const { pools } = await client.query<Usage>('ceph', ['df', 'detail'], signal)
  const stats = pools.find(({ name }) => name === client.cluster.pool)?.stats
  if (stats === undefined) return { fsid, health }
  const inQuota = stats.quota_bytes > 0 ? Math.max(0, stats.quota_bytes - stats.stored) : Infinity
  return { fsid, health, freeBytes: Math.min(stats.max_avail, inQuota) }
}

/** Resolves when the pool has taken a write. */
export async function writeProbe(client: CephClient, signal: AbortSignal): Promise<void> {
  await client.run('rados', ['put', PROBE_OBJECT, '/dev/null'], signal)
}

/** Does with a small image all that a volume needs, including what only a failover does. */
export async function tryVolume(client: CephClient, signal: AbortSignal): Promise<void> {
  const image = new RbdImage(client, 'trial', { uid: randomBytes(8).toString('hex') })
  await image.create(BLOCK_BYTES, signal)
  try {
    const server = await ImageServer.start(image, undefined, signal)
    const bytes = randomBytes(BLOCK_BYTES)
    const error = await server.line.ask({
      command: 'write',
      offset: 0,
      length: bytes.length,
      bytes,
    })
    const [address] = await image.watchers(signal).finally(() => server.stop())
    if (error !== 0 || address === undefined)
      throw new CephCommandError('qemu-nbd', null, 'it could not write to a test image')
    await blocklist(client, address, TRIAL_BLOCKLIST_SECONDS, signal)
  } finally {
    await image.remove(signal)
  }
}
