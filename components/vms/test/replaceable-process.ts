import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'

/** Starts a process for one test. `replace` renames a new file over its program, as dpkg does. */
export async function startReplaceable(): Promise<{ pid: number; replace: () => void }> {
  const folder = mkdtempSync(join(tmpdir(), 'replaceable-'))
  const program = join(folder, 'cat')
  const replace = (): void => {
    copyFileSync('/bin/cat', `${program}.new`)
    renameSync(`${program}.new`, program)
  }
  replace()
  const child = spawn(program)
  onTestFinished(() => {
    child.kill()
    rmSync(folder, { recursive: true })
  })
  // Its answer shows that the kernel has mapped the program.
  child.stdin.write('\n')
  await once(child.stdout, 'data')
  return { pid: child.pid!, replace }
}
