/** Reads the formats that a program declares in its package.json, which is signed in a release. */
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import type { Release, StoredFormats } from '@mycelium/component'
import * as z from 'zod'
import type { Program } from './programs.ts'

const declaration = z.lazy(() => {
  const formats = z.record(z.string(), z.int().min(1)).optional()
  return z.object({ version: z.string().optional(), storedFormats: formats, laterFormats: formats })
})

const readDeclaration = (path: string | URL): z.output<typeof declaration> =>
  declaration.parse(JSON.parse(readFileSync(path, 'utf8')))

function manifestOf(program: Program | URL): string | URL {
  if (program instanceof URL) return new URL('package.json', program)
  // An installed program is usually started through a link.
  return join(realpathSync(program.script), '../../package.json')
}

/**
 * Reads the formats that a program may write at any time.
 *
 * @param program - a program, or the directory of its package
 */
export async function readFormats(
  program: Program | URL,
): Promise<Record<string, number> | undefined> {
  return readDeclaration(manifestOf(program)).storedFormats
}

/** Reads the formats that a program writes only once all members read them for good. */
export function readLaterFormats(program: Program | URL): StoredFormats {
  return readDeclaration(manifestOf(program)).laterFormats ?? {}
}

/** Returns the formats that both programs read. */
export function commonFormats(one: StoredFormats, other: StoredFormats): StoredFormats {
  const common = Object.entries(one).map(
    ([name, version]) => [name, Math.min(version, other[name] ?? 0)] as const,
  )
  return Object.fromEntries(common.filter(([, version]) => version > 0))
}

/** Returns the release of this version, if the directory of the slots has it. */
export function findSlot(folder: string, version: string): Release | undefined {
  const id = readdirSync(folder).find((name) => {
    const path = join(folder, name, 'package.json')
    // A slot that is still being unpacked has a suffix.
    return !name.includes('.') && existsSync(path) && readDeclaration(path).version === version
  })
  return id === undefined ? undefined : { id, version }
}
