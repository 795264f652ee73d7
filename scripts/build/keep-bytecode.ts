/**
 * For `--import` before the built command, by bundle.ts: writes beside each part that it loads the
 * bytecode of what has run.
 */
import { writeFileSync } from 'node:fs'
import vm from 'node:vm'
import { bytecodeName } from '../../packages/node/src/packed/format.ts'

const scripts = new Map<string, vm.Script>()

vm.Script = class extends vm.Script {
  constructor(code: string, options?: vm.ScriptOptions | string) {
    const { filename = '' } = options as vm.ScriptOptions
    super(code) // without its name: no path of this machine is packed
    scripts.set(filename, this)
  }
}

process.on('exit', () => {
  for (const [url, script] of scripts)
    writeFileSync(new URL(bytecodeName(url)), script.createCachedData())
})
