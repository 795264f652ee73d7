/** The key prefixes of volumes in the shared state, and their paths on a node's disk. */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'

export const VOLUMES_PREFIX = 'placement/volumes/'
/**
 * The tombstones of deleted volumes, by id. Replicas are erased because of a tombstone, never
 * because a definition is missing.
 */
export const DELETED_PREFIX = 'placement/deleted-volumes/'

/**
 * Returns the directory of replicas.
 * @param folder - the component's and engine's directory
 */
export const copiesFolderOf = (folder: string): string => join(folder, 'copies')

export const listCopies = (folder: string): Promise<string[]> =>
  readdir(copiesFolderOf(folder)).catch(() => [])

/** The service by which a node announces its zone, even while its engine does not run. */
export const ZONE_SERVICE = 'mycelium-zone'

/** The key of the record of the network's Ceph cluster, which another component manages. */
export const CEPH_KEY = 'config/ceph'
