import { join } from 'node:path'

/** Folder of a node's part of the Primary Spore. */
export function primaryFolder(dataFolder: string): string {
  return join(dataFolder, 'raft')
}
