/** What a run leaves for the next. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { readPrivateFile, removeFile, replaceFile } from '@mycelium/disk'
import { messageOf } from '@mycelium/interface/errors'
import type { Attachment } from './core/attachment.ts'
import type { Machine } from './core/cluster.ts'
import { CniSystemError } from './errors.ts'

const FILE = 'pods.json'
const VERSION = 1
/** Some 200 bytes for each pod and machine. */
const BYTES_MAX = 64 * 2 ** 20

export interface Kept {
  /** So that pods reach each other again while no API server answers. */
  readonly machines: readonly Machine[]
  readonly attachments: readonly Attachment[]
  /** The address that was given last. */
  readonly latest: number
}

export const NOTHING_KEPT: Kept = { machines: [], attachments: [], latest: 0 }

export async function readKept(folder: string): Promise<Kept> {
  const path = join(folder, FILE)
  const bytes = await readPrivateFile(path, BYTES_MAX)
  if (bytes === undefined) return NOTHING_KEPT
  try {
    const kept = JSON.parse(Buffer.from(bytes).toString()) as Kept & { readonly version: unknown }
    if (kept.version !== VERSION) throw new Error('it is of another version')
    return { machines: [...kept.machines], attachments: [...kept.attachments], latest: kept.latest }
  } catch (cause) {
    const fix = 'delete it, and the pods of this machine'
    throw new CniSystemError(`${path} cannot be read: ${messageOf(cause)}. To do: ${fix}`, {
      cause,
    })
  }
}

export const hasKept = (folder: string): boolean => existsSync(join(folder, FILE))

export const writeKept = (folder: string, kept: Kept): Promise<void> =>
  replaceFile(join(folder, FILE), Buffer.from(JSON.stringify({ version: VERSION, ...kept })))

export const removeKept = (folder: string): Promise<void> => removeFile(join(folder, FILE))
