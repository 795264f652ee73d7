/** Reads the files of daemons that are running, for tests that look for secrets in them. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Returns the content of each file below a directory, by path. */
export function readFilesIn(folder: string): Map<string, Buffer> {
  const files = new Map<string, Buffer>()
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    try {
      if (entry.isFile()) files.set(path, readFileSync(path))
    } catch (error) {
      // A temporary file may be renamed between the listing and the read.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    }
  }
  return files
}

/** Returns the paths of the files below a directory that contain one of the texts. */
export function filesContaining(folder: string, ...texts: readonly string[]): string[] {
  return [...readFilesIn(folder)]
    .filter(([, content]) => texts.some((text) => content.includes(text)))
    .map(([path]) => path)
}
