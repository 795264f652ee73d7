/**
 * bytecode.ts preloads this with `--import` before the built command. On exit it writes the
 * bytecode of the code that has run beside each loaded part.
 */
import { writeFileSync } from 'node:fs'
import v8 from 'node:v8'
import vm from 'node:vm'
import { mayRunDaemon } from '../../packages/node/src/engine.ts'
import { bytecodeName } from '../../packages/node/src/packed/format.ts'

const scripts = new Map<string, vm.Script>()

vm.Script = class extends vm.Script {
  constructor(code: string, options?: vm.ScriptOptions | string) {
    const { filename = '' } = options as vm.ScriptOptions
    super(code) // The file name is omitted, so that no local path is packed.
    scripts.set(filename, this)
  }
}

// Bytecode records the flags at the time it is written, so those of the start must stay in effect.
const { setFlagsFromString } = v8
v8.setFlagsFromString = (flags) => {
  if (scripts.size === 0) setFlagsFromString(flags)
}

process.on('exit', () => {
  const kind = mayRunDaemon() ? 'daemon' : 'command'
  for (const [url, script] of scripts)
    writeFileSync(new URL(bytecodeName(url, kind)), script.createCachedData())
})
