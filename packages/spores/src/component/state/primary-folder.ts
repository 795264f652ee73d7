import { join } from 'node:path'

/** Returns the directory of a node's replica of the shared state. */
export function primaryFolder(dataFolder: string): string {
  return join(dataFolder, 'raft')
}
