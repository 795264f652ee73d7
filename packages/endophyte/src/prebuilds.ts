/** Finds the native programs and libraries of this package. It must stay directly in `src/`. */
import { fileURLToPath } from 'node:url'
import { PinnedFile } from './pinned-file.ts'

/** The directory that contains `prebuilds/`, as seen from src/, dist/ or a bundle's dist/. */
export const packageRoot = (): string => fileURLToPath(new URL('..', import.meta.url))

/** Returns a function that opens a library on first use, and returns its descriptor. */
export function prebuiltLibrary(name: string): () => number {
  const path = `prebuilds/linux-${process.arch}/${name}.so`
  let file: PinnedFile | undefined
  return () => (file ??= new PinnedFile(packageRoot() + path)).fd
}
