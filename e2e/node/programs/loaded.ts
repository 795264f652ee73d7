/**
 * An `--import` hook for the bundled program. On exit, it writes the loaded modules to `$LOADED`.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import vm from 'node:vm'

export interface Loaded {
  /** The source files, and Node's own modules in the form `NativeModule tls`. */
  readonly names: readonly string[]
  readonly parts: readonly { readonly bytes: number; readonly hadBytecode: boolean }[]
}

const names: string[] = []
const parts: Loaded['parts'][number][] = []

vm.Script = class extends vm.Script {
  constructor(code: string, options?: vm.ScriptOptions | string) {
    super(code, options)
    parts.push({ bytes: code.length, hadBytecode: this.cachedDataRejected === false })
    const map = new URL(`${(options as vm.ScriptOptions).filename}.map`)
    if (!existsSync(map)) return // this part contains only the bundler's code
    names.push(...(JSON.parse(readFileSync(map, 'utf8')) as { sources: string[] }).sources)
  }
}

process.on('exit', () => {
  names.push(...(Reflect.get(process, 'moduleLoadList') as string[]))
  writeFileSync(process.env['LOADED'] ?? '', JSON.stringify({ names, parts } satisfies Loaded))
})
