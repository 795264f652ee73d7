/** The state of the pod network that persists across restarts. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { readPrivateFile, removeFile, replaceFile } from '@mycelium/disk'
import { messageOf } from '@mycelium/interface/errors'
import type { Attachment } from './core/attachment.ts'
import type { Machine } from './core/cluster.ts'
import { CniSystemError } from './errors.ts'

const FILE = 'pods.json'
const VERSION = 1
/** The maximum file size. Each pod and machine takes about 200 bytes. */
const BYTES_MAX = 64 * 2 ** 20

export interface SavedState {
  /** The last known machines, so that pods reach each other while no API server responds. */
  readonly machines: readonly Machine[]
  readonly attachments: readonly Attachment[]
  /** The most recently allocated address. */
  readonly latest: number
}

export const EMPTY_STATE: SavedState = { machines: [], attachments: [], latest: 0 }

export async function readState(folder: string): Promise<SavedState> {
  const path = join(folder, FILE)
  const bytes = await readPrivateFile(path, BYTES_MAX)
  if (bytes === undefined) return EMPTY_STATE
  try {
    const saved = JSON.parse(Buffer.from(bytes).toString()) as SavedState & {
      readonly version: unknown
    }
    if (saved.version !== VERSION) throw new Error('it has an unsupported version')
    return {
      machines: [...saved.machines],
      attachments: [...saved.attachments],
      latest: saved.latest,
    }
  } catch (cause) {
    const fix = 'delete it, and the pods of this machine'
    throw new CniSystemError(`${path} cannot be read: ${messageOf(cause)}`, { cause, remedy: fix })
  }
}

export const hasState = (folder: string): boolean => existsSync(join(folder, FILE))

export const writeState = (folder: string, saved: SavedState): Promise<void> =>
  replaceFile(join(folder, FILE), Buffer.from(JSON.stringify({ version: VERSION, ...saved })))

export const removeState = (folder: string): Promise<void> => removeFile(join(folder, FILE))
