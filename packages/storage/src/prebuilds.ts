import { fileURLToPath } from 'node:url'

/**
 * Returns the path of a native file. This module must stay directly in `src/`, so that the path is
 * also right from dist/ and from a bundle. It throws in a CommonJS bundle, which has no URL.
 */
export function prebuildPath(name: 'storage.node' | 'mycelium-fuse'): string {
  return fileURLToPath(new URL(`../prebuilds/linux-${process.arch}/${name}`, import.meta.url))
}
