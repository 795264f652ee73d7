/**
 * bundle.ts preloads this with `--import` before the built command. On exit it writes the bytecode
 * of the code that has run beside each loaded part.
 */
import { writeFileSync } from 'node:fs'
import vm from 'node:vm'
import { bytecodeName } from '../../packages/node/src/packed/format.ts'

const scripts = new Map<string, vm.Script>()

vm.Script = class extends vm.Script {
  constructor(code: string, options?: vm.ScriptOptions | string) {
    const { filename = '' } = options as vm.ScriptOptions
    super(code) // The file name is omitted, so that no local path is packed.
    scripts.set(filename, this)
  }
}

process.on('exit', () => {
  for (const [url, script] of scripts)
    writeFileSync(new URL(bytecodeName(url)), script.createCachedData())
})
