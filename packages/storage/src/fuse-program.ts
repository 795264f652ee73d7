import { fileURLToPath } from 'node:url'

/** The program built from `fuse/fuse.c`. The path is valid from src/, dist/ and a bundle. */
export const FUSE_PROGRAM: string = fileURLToPath(
  new URL(`../prebuilds/linux-${process.arch}/mycelium-fuse`, import.meta.url),
)
