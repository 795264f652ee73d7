import { readFile, realpath } from 'node:fs/promises'
import { join } from 'node:path'
import * as z from 'zod'
import { PACKAGE_URL } from '../version.ts'
import type { Program } from './programs.ts'

const declaration = z.object({ storedFormats: z.record(z.string(), z.int().min(1)).optional() })

/**
 * Reads the formats that a program declares in its package.json, which is signed in a release.
 *
 * @param program - by default this one
 */
export async function readFormats(program?: Program): Promise<Record<string, number> | undefined> {
  // An installed program is usually started through a link.
  const path = program
    ? join(await realpath(program.script), '../../package.json')
    : new URL('package.json', PACKAGE_URL)
  return declaration.parse(JSON.parse(await readFile(path, 'utf8'))).storedFormats
}
