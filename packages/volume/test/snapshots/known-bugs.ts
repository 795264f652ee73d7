/** Bugs that the search with power failures must find. Each is patched into the source text. */
import type { Patch } from '@mycelium/test-support/patched-sources'

const inLog = (right: string, wrong: string): Patch => ({
  file: 'volume/src/snapshots/block-log.ts',
  right,
  wrong,
})

export const KNOWN_BUGS: Readonly<Record<string, Patch>> = {
  'records are not flushed': inLog(
    'await this.#syncFile.run()\n    for (const [chunk, head]',
    'for (const [chunk, head]',
  ),
  'heads are not flushed before their checkpoint': inLog('await this.#syncHeads.run()', ''),
  'chunks are not flushed before their entries': {
    file: 'volume/src/snapshots/layer.ts',
    right: 'await this.#syncChunks.run()',
    wrong: ';',
  },
}
