/**
 * Measures which lines of the packages run in vitest's workers. V8's own coverage also counts
 * in every dependency, costs a call for each block, and rules out Node's compile cache. A marker in
 * the source is a single store.
 */
import { relative } from 'node:path'
import type { Plugin } from 'vitest/config'
import { instrument } from './statements.ts'
import { root } from '../../test-support/system.ts'

/** Instruments the packages' sources. worker-coverage-setup.ts writes what their markers set. */
export const lineMarkers: Plugin = {
  name: 'line-markers',
  enforce: 'pre',
  transform(source, id) {
    if (!/^packages\/[^/]+\/src\/.*\.ts$/.test(relative(root, id))) return undefined
    const size = source.split('\n').length + 1
    const flags = `(globalThis.linesRun??={})[${JSON.stringify(id)}]??=new Uint8Array(${size})`
    return { code: instrument(source, flags), map: null }
  },
}
