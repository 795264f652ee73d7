import { accessSync, constants } from 'node:fs'
import { join } from 'node:path'

const FOLDERS = [...(process.env['PATH'] ?? '').split(':'), '/usr/sbin', '/sbin']

/** Returns a suffix for the name of a skipped test, or an empty string if all the tools exist. */
export function lacking(...tools: readonly string[]): string {
  const missing = tools.filter((tool) => !FOLDERS.some((folder) => isRunnable(join(folder, tool))))
  return missing.length === 0 ? '' : ` (skipped without ${missing.join(', ')})`
}

function isRunnable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}
