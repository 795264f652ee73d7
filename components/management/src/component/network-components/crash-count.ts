/**
 * Counts the daemons that ended without a stop soon after they had loaded a component. A daemon
 * cannot record its own crash, so it counts one before the load, and takes it back later.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { ConflictError, readStateFile, writeStateFile } from '@mycelium/component'
import type { Addition } from './store.ts'

/** After this many crashes in a row, a node no longer loads a component. Two may be power cuts. */
const CRASHES_MAX = 3
/** A component that has run this long is not blamed for a crash. */
export const PROBATION_MS = 600_000

const pathOf = (folder: string, name: string): string => join(folder, 'crashes', name)

/** Counts a crash in advance. Rejects with `ERR_NODE_CONFLICT` if there have been too many. */
export async function countCrash(folder: string, { name, token }: Addition): Promise<void> {
  const path = pathOf(folder, name)
  const [counted, text] = Buffer.from((await readStateFile(path)) ?? [])
    .toString()
    .split(' ')
  const count = counted === token ? Number(text) || 0 : 0
  if (count >= CRASHES_MAX) {
    throw new ConflictError(
      `the daemon crashed ${CRASHES_MAX} times in a row soon after loading it`,
      { remedy: 'run mycelium component add FILE again, with a corrected file or the same one' },
    )
  }
  await writeStateFile(path, `${token} ${count + 1}`)
}

export async function clearCrashes(folder: string, name: string): Promise<void> {
  await rm(pathOf(folder, name), { force: true })
}
