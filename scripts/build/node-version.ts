/** Makes a built library name the version of Node that it needs, when an older Node imports it. */
import { isBuiltin } from 'node:module'

/** The first line of each built file. Its module runs before any other, and throws. */
export const VERSION_CHECK = 'import "@mycelium/interface/node-version";'

/** An import by names, as esbuild prints it. */
const NAMED_IMPORT = /^import \{([^}]*)\} from "([^"]+)";$/gm

/**
 * Rewrites the named imports of Node's own modules to read a namespace, and keeps the line numbers.
 * Node rejects a missing name, such as `zstdCompress` of `node:zlib`, before any module runs. A
 * dynamic import after the check would avoid that too, but `require()` cannot load such a module.
 */
export function withLateBuiltins(code: string): string {
  return code.replaceAll(NAMED_IMPORT, (whole, names: string, from: string, offset: number) => {
    if (!isBuiltin(from)) return whole
    const namespace = `builtin$${offset}`
    const pattern = names.replaceAll(' as ', ': ')
    return `import * as ${namespace} from "${from}"; const {${pattern}} = ${namespace};`
  })
}
