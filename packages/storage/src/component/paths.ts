/** Where volumes are in the shared state, and in a node's folder. */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'

export const VOLUMES_PREFIX = 'placement/volumes/'
/** By id. Copies are erased for what stands here, never for what is missing above. */
export const DELETED_PREFIX = 'placement/deleted-volumes/'

/** @param folder - of the component, which is that of its engine */
export const copiesFolderOf = (folder: string): string => join(folder, 'copies')

export const listCopies = (folder: string): Promise<string[]> =>
  readdir(copiesFolderOf(folder)).catch(() => [])
