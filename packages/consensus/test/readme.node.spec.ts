import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readFile, rm, symlink, watch, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'

const PACKAGE = dirname(import.meta.dirname)

/** Creates a project whose `program.mts` is the first example of the README. */
async function createProject(): Promise<string> {
  const project = await mkdtemp(join(tmpdir(), 'readme-'))
  onTestFinished(() => rm(project, { recursive: true }))
  const readme = await readFile(join(PACKAGE, 'README.md'), 'utf8')
  await writeFile(join(project, 'program.mts'), /^```ts run\n(.*?)^```$/ms.exec(readme)![1]!)
  await mkdir(join(project, 'node_modules/@mycelium'), { recursive: true })
  await symlink(PACKAGE, join(project, 'node_modules/@mycelium/consensus'))
  for (const name of ['@libp2p', 'libp2p']) {
    await symlink(join(PACKAGE, 'node_modules', name), join(project, 'node_modules', name))
  }
  return project
}

test('the first example counts on after SIGKILL in its founding and after a result', async () => {
  const cwd = await createProject()
  const run = async (killAt: 'directory' | 'output' | 'never'): Promise<number> => {
    const created = killAt === 'directory' ? watch(cwd) : undefined
    const args = ['--conditions=@mycelium/source', 'program.mts']
    const child = spawn(process.execPath, args, { cwd, stdio: ['ignore', 'pipe', 'inherit'] })
    onTestFinished(() => void child.kill('SIGKILL'))
    const closed = once(child, 'close')
    let output = ''
    child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()))
    await Promise.race([closed, created?.next() ?? once(child.stdout, 'data')])
    if (killAt !== 'never') child.kill('SIGKILL')
    await created?.return?.()
    const [code] = (await closed) as [number | null]
    expect(code ?? 0).toBe(0)
    return Number(output)
  }
  await run('directory')
  const count = await run('output')
  expect(count).toBeOneOf([1, 2])
  expect(await run('never')).toBe(count + 1)
})
