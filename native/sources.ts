/** What the builds of addons, of their tests and of their benchmarks tell the compiler alike. */
import { join } from 'node:path'
import { root } from '../test-support/system.ts'

/** C sources of others that the core is compiled with, from the registry's packages. */
const lz4 = join(root, 'native/node_modules/lz4/deps/lz4/lib')
const xxHash = join(root, 'native/node_modules/xxhash-addon/xxHash')

export const LZ4_SOURCE: string = join(lz4, 'lz4.c')

/** In this order: lz4 has an older xxhash.h beside its own header. */
export const CORE_HEADERS: readonly string[] = ['-isystem', xxHash, '-isystem', lz4]

/** Of the OpenSSL in Node; the machine's own has the same names. */
export const OPENSSL_HEADERS: readonly string[] = [
  '-isystem',
  join(root, `node_modules/node-linux-${process.arch}/include/node`),
]

/**
 * Arguments that compile these files together: most of the time goes into the headers that they
 * share. So their private names must differ.
 */
export function asOneUnit(sources: readonly string[]): string[] {
  const [first = '', ...others] = sources.toSorted()
  return [...others.flatMap((file) => ['-include', file]), first]
}
