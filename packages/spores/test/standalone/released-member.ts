/** Runs a store's member of the release 1b4e6eed, from its sources in this repository's history. */
import { execFileSync, fork, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from '@mycelium/test-support/system'
import { onTestFinished } from 'vitest'
import type { StoreOptions } from '../../src/index.ts'

const RELEASE = '1b4e6eed'
const PACKAGES = ['disk', 'identity', 'interface', 'lease', 'raft', 'rhizomorph', 'spores']

/** A suffix for a test's name that says why it cannot run, or the empty string. */
export const NO_RELEASE: string =
  spawnSync('git', ['cat-file', '-e', RELEASE], { cwd: root }).status === 0
    ? ''
    : ` (not tried: the history lacks ${RELEASE})`

export interface ReleasedMember {
  /** Calls a method of its store. Only one call may be pending. */
  call(name: string, ...args: readonly unknown[]): Promise<unknown>
  kill(): Promise<void>
}

/** Unpacks the release for one test. It needs no build, and uses this checkout's dependencies. */
export function unpackRelease(): (options: StoreOptions) => Promise<ReleasedMember> {
  const folder = mkdtempSync(join(tmpdir(), 'mycelium-release-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const paths = PACKAGES.flatMap((name) => [
    `packages/${name}/src`,
    `packages/${name}/package.json`,
  ])
  execFileSync('git', ['archive', '-o', join(folder, 'all.tar'), RELEASE, ...paths], { cwd: root })
  execFileSync('tar', ['-xf', 'all.tar'], { cwd: folder })
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
  // These links are relative, so those between packages lead to the release's.
  for (const path of PACKAGES.map((name) => `packages/${name}/node_modules`)) {
    if (!existsSync(join(root, path))) continue
    cpSync(join(root, path), join(folder, path), { recursive: true, verbatimSymlinks: true })
  }
  return (options) => start(join(folder, 'packages/spores/src/index.ts'), options)
}

async function start(entry: string, options: StoreOptions): Promise<ReleasedMember> {
  const program = new URL('../programs/store-member.ts', import.meta.url)
  const child = fork(program, [entry, JSON.stringify(options)], {
    execArgv: ['--conditions=@mycelium/source'],
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
  })
  let complaint = ''
  child.stderr?.on('data', (text: Buffer) => (complaint += text.toString()))
  const closed = once(child, 'close')
  const kill = async (): Promise<void> => {
    child.kill('SIGKILL')
    await closed
  }
  onTestFinished(kill)
  const response = async (): Promise<unknown> => {
    const ended = closed.then(() => [{ error: new Error(`the member has ended: ${complaint}`) }])
    const [message] = await Promise.race([once(child, 'message'), ended])
    const { result, error } = message as { result?: unknown; error?: Error }
    if (error !== undefined) throw error
    return result
  }
  await response()
  return {
    call: (...call) => {
      child.send(call)
      return response()
    },
    kill,
  }
}
