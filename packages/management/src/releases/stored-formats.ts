import { readFile, realpath } from 'node:fs/promises'
import { join } from 'node:path'
import * as z from 'zod'
import type { Program } from './programs.ts'

const declaration = z.object({ storedFormats: z.record(z.string(), z.int().min(1)).optional() })

/**
 * Reads the formats that a program declares in its package.json, which is signed in a release.
 *
 * @param program - a program, or the directory of its package
 */
export async function readFormats(
  program: Program | URL,
): Promise<Record<string, number> | undefined> {
  // An installed program is usually started through a link.
  const path =
    program instanceof URL
      ? new URL('package.json', program)
      : join(await realpath(program.script), '../../package.json')
  return declaration.parse(JSON.parse(await readFile(path, 'utf8'))).storedFormats
}
