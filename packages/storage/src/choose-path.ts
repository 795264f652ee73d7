import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { DataPathChoice } from './data-path.ts'
import type { StorageAddon } from './native/addon.ts'

/** Loads the native addon, or returns the reason for using the TypeScript data path. */
export function choosePath(
  wish: 'auto' | DataPathChoice['kind'],
  hasOwnBlocks: boolean,
): StorageAddon | string {
  if (wish === 'typescript') return 'it was asked for'
  if (hasOwnBlocks) return 'blocks come from openBlocks'
  const module = { exports: {} as StorageAddon }
  try {
    // This holds `prebuilds/`, seen from src/, dist/ or a bundle. A CommonJS bundle has no URL.
    const root = fileURLToPath(new URL('..', import.meta.url))
    process.dlopen(module, join(root, `prebuilds/linux-${process.arch}/storage.node`))
  } catch (error) {
    return `the addon does not load: ${(error as Error).message}`
  }
  try {
    module.exports.probe()
    return module.exports
  } catch (error) {
    return `io_uring is not available: ${(error as Error).message}`
  }
}
