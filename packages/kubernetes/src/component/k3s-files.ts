/** The files that K3s keeps on a machine, and which of them belong to its cluster. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { NotReadyError } from '@mycelium/component'
import {
  K3S_AGENT_FOLDER,
  K3S_CONFIG,
  K3S_KUBECONFIG,
  K3S_NETWORK_NOTE,
  K3S_SERVER_FOLDER,
} from '../core/k3s.ts'

/** Where an administrator puts manifests, charts, image archives and containerd's templates. */
const OF_ADMINISTRATOR: Readonly<Record<string, readonly string[]>> = {
  [K3S_SERVER_FOLDER]: ['manifests', 'static'],
  [K3S_AGENT_FOLDER]: ['images', 'etc'],
}

function clusterFilesIn(folder: string, root: string): string[] {
  const at = join(root, folder)
  const names = existsSync(at) ? readdirSync(at) : []
  return names.flatMap((name) => (OF_ADMINISTRATOR[folder]?.includes(name) ? [] : join(at, name)))
}

/**
 * Checks for another cluster's files. A first server would keep the CA that it finds, so that
 * cluster's kubeconfigs would be valid in this one.
 *
 * @throws {NotReadyError} if K3s has server keys that do not belong to this network
 */
export function checkK3sFiles(network: string, root = '/'): void {
  const note = join(root, K3S_NETWORK_NOTE)
  if (existsSync(note) && readFileSync(note, 'utf8') === network) return
  if (clusterFilesIn(K3S_SERVER_FOLDER, root).length === 0) return
  throw new NotReadyError(`${K3S_SERVER_FOLDER} belongs to another cluster`, {
    fix: 'move it away',
  })
}

/**
 * Returns the paths to remove, in order, when the machine leaves its cluster.
 * `/etc/rancher/node/password` stays: the cluster may still have its hash, and K3s would then
 * refuse this name with a new password.
 */
export function k3sLeftovers(root = '/'): string[] {
  return [
    ...Object.keys(OF_ADMINISTRATOR).flatMap((folder) => clusterFilesIn(folder, root)),
    ...['/run/k3s', K3S_KUBECONFIG, K3S_CONFIG, K3S_NETWORK_NOTE].map((path) => join(root, path)),
  ]
}
