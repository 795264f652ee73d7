/** The file that says which slot this machine starts, and how its last try ended. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Paths, type Release, type ReleaseLedger, writeStateFile } from '@mycelium/component'
import { VERSION } from '@mycelium/component/core'

export const slotsIn = ({ dataFolder }: Paths): string => join(dataFolder, 'releases')
const pathIn = (paths: Paths): string => join(slotsIn(paths), 'ledger.json')

/**
 * Reads the ledger. One that is missing or damaged names no slot, and the network then gives the
 * machine its release again. Every command calls this, so it loads no schema.
 */
export function readReleaseLedger(paths: Paths): ReleaseLedger {
  try {
    const { good, lastTry, floor } = JSON.parse(
      readFileSync(pathIn(paths), 'utf8'),
    ) as ReleaseLedger
    return {
      good: good && isRelease(good) ? good : undefined,
      lastTry: typeof lastTry?.id === 'string' ? lastTry : undefined,
      floor: VERSION.test(floor ?? '') ? floor : undefined,
    }
  } catch {
    return { good: undefined }
  }
}

export async function writeReleaseLedger(paths: Paths, ledger: ReleaseLedger): Promise<void> {
  await writeStateFile(pathIn(paths), `${JSON.stringify(ledger)}\n`)
}

/** Both fields become parts of paths. */
function isRelease({ id, version }: Release): boolean {
  return /^[0-9a-f]{64}$/.test(id) && VERSION.test(version)
}
