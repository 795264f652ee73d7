/**
 * The CSI Node and Identity services. The kubelet repeats each call until it succeeds, even across
 * restarts.
 */
import { statfs } from 'node:fs/promises'
import { GrpcError, type Methods, type ReadOf, unary } from '@mycelium/grpc'
import { DRIVER } from './constants.ts'
import * as csi from './messages.ts'
import { deviceAt, type Mounts, sizeOf, type Staging } from './mounts.ts'
import type { KeyedMutex } from './keyed-mutex.ts'

const invalid = (why: string): GrpcError => new GrpcError('INVALID_ARGUMENT', why)

function absolute(path: string): string {
  if (path.startsWith('/')) return path
  throw invalid(`a path must be absolute, got ${JSON.stringify(path)}`)
}

function stagingOf(request: ReadOf<typeof csi.Stage>): Staging {
  const { mount, access_mode: access } = request.volume_capability ?? {}
  if (!mount) throw invalid('volumeMode must be Filesystem')
  if (!['', 'ext4'].includes(mount.fs_type))
    throw invalid(`fsType must be ext4, got ${mount.fs_type}`)
  if (csi.MULTI_NODE_MODES.includes(access?.mode ?? 0))
    throw invalid('a volume is on one machine at a time: accessModes must be ReadWriteOnce')
  const path = absolute(request.staging_target_path)
  return { name: request.volume_id, path, flags: mount.mount_flags }
}

async function requireDevice(path: string): Promise<string> {
  const device = await deviceAt(absolute(path))
  if (device === undefined) throw new GrpcError('NOT_FOUND', `nothing is mounted at ${path}`)
  return device
}

async function statsOf(path: string): Promise<ReadOf<typeof csi.Stats>> {
  await requireDevice(path)
  const { bsize, blocks, bfree, bavail, files, ffree } = await statfs(path)
  const bytes = { total: blocks * bsize, available: bavail * bsize, used: (blocks - bfree) * bsize }
  const inodes = { total: files, available: ffree, used: files - ffree }
  return {
    usage: [
      { ...bytes, unit: csi.UNITS.bytes },
      { ...inodes, unit: csi.UNITS.inodes },
    ],
  }
}

/**
 * Succeeds only if the device is large enough already. A mount keeps its size, and the next mount
 * grows the file system.
 */
async function expand(request: ReadOf<typeof csi.Expand>): Promise<ReadOf<typeof csi.Expanded>> {
  const bytes = await sizeOf(await requireDevice(request.volume_path))
  if (bytes >= (request.capacity_range?.required_bytes ?? 0)) return { capacity_bytes: bytes }
  throw new GrpcError('FAILED_PRECONDITION', 'the file system grows when its pod starts anew')
}

export function nodeService(mounts: Mounts, mutex: KeyedMutex, nodeName: string): Methods {
  /** Queues a call for its volume, and drops it if the caller has given up by its turn. */
  const serialized = async (name: string, signal: AbortSignal, work: () => Promise<void>) => {
    if (!/^[a-z\d][a-z\d-]*$/.test(name))
      throw invalid(`no volume can be named ${JSON.stringify(name)}`)
    await mutex.take(name, () => (signal.aborted ? undefined : work()))
    return {}
  }
  const { Nothing, VolumeAt } = csi
  return {
    '/csi.v1.Identity/GetPluginInfo': unary(Nothing, csi.PluginInfo, () => ({
      name: DRIVER,
      vendor_version: '1',
    })),
    '/csi.v1.Identity/GetPluginCapabilities': unary(Nothing, Nothing, () => ({})),
    '/csi.v1.Identity/Probe': unary(Nothing, Nothing, () => ({})),
    '/csi.v1.Node/NodeGetInfo': unary(Nothing, csi.NodeInfo, () => ({ node_id: nodeName })),
    '/csi.v1.Node/NodeGetCapabilities': unary(Nothing, csi.Abilities, () => ({
      capabilities: Object.values(csi.ABILITIES).map((type) => ({ rpc: { type } })),
    })),
    '/csi.v1.Node/NodeStageVolume': unary(csi.Stage, Nothing, (request, { signal }) =>
      serialized(request.volume_id, signal, () => mounts.stage(stagingOf(request))),
    ),
    '/csi.v1.Node/NodeUnstageVolume': unary(VolumeAt, Nothing, ({ volume_id, path }, { signal }) =>
      serialized(volume_id, signal, () => mounts.unstage(volume_id, path)),
    ),
    '/csi.v1.Node/NodePublishVolume': unary(csi.Publish, Nothing, (request, { signal }) =>
      serialized(request.volume_id, signal, () =>
        mounts.publish(stagingOf(request), absolute(request.target_path), request.readonly),
      ),
    ),
    '/csi.v1.Node/NodeUnpublishVolume': unary(
      VolumeAt,
      Nothing,
      ({ volume_id, path }, { signal }) =>
        serialized(volume_id, signal, () => mounts.unpublish(absolute(path))),
    ),
    '/csi.v1.Node/NodeGetVolumeStats': unary(VolumeAt, csi.Stats, ({ path }) => statsOf(path)),
    '/csi.v1.Node/NodeExpandVolume': unary(csi.Expand, csi.Expanded, expand),
  }
}
