/** Runs the README's examples of `listen` and `connect` as real processes. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { watch } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { removeFolder, temporaryFolder } from './channel-harness.ts'

const fileOf = (name: string): string => join(import.meta.dirname, `../examples/${name}.ts`)
const argsOf = (name: string): string[] => ['--conditions=@mycelium/source', fileOf(name)]

async function newFolder(): Promise<string> {
  const folder = await temporaryFolder()
  onTestFinished(() => removeFolder(folder))
  return folder
}

async function run(name: string, cwd: string): Promise<unknown> {
  return await promisify(execFile)(process.execPath, argsOf(name), { cwd })
}

it('the first example starts again after a kill, and keeps its keys', async () => {
  const cwd = await newFolder()
  const watcher = watch(cwd)
  const child = spawn(process.execPath, argsOf('echo'), { cwd, stdio: 'ignore' })
  const closed = once(child, 'close')
  await Promise.race([once(watcher, 'change'), closed]) // It is writing its first key.
  child.kill('SIGKILL')
  watcher.close()
  await closed
  expect(await run('echo', cwd)).toEqual({ stdout: 'hello\n', stderr: '' })
  const key = await readFile(join(cwd, 'ann.key'), 'utf8')
  expect(await run('echo', cwd)).toEqual({ stdout: 'hello\n', stderr: '' })
  expect(await readFile(join(cwd, 'ann.key'), 'utf8')).toBe(key)
})

it('the example of streams copies a file', async () => {
  const cwd = await newFolder()
  expect(await run('streams', cwd)).toEqual({ stdout: 'stored\n', stderr: '' })
  expect(await readFile(join(cwd, 'copy'))).toEqual(await readFile(fileOf('streams')))
})
