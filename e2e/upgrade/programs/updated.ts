/**
 * An `--import` hook for a copy of the bundled program. It simulates an update when the first part
 * is read: `UPDATE=removes` deletes the files, and `UPDATE=overwrites` rewrites the bundle in
 * place, as `cp` does.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import vm from 'node:vm'

const dist = dirname(process.argv[1] ?? '')
let isUpdated = false

function update(): void {
  const pack = join(dist, 'cli.js')
  if (process.env['UPDATE'] === 'overwrites') writeFileSync(pack, readFileSync(pack).subarray(1))
  else for (const folder of [dist, join(dist, '../prebuilds')]) rmSync(folder, { recursive: true })
  isUpdated = true
}

vm.Script = class extends vm.Script {
  constructor(code: string, options?: vm.ScriptOptions | string) {
    super(code, options)
    if (!isUpdated) update()
  }
}
