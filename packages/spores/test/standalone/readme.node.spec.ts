import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { watch } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { createStoreKit } from './store-kit.ts'

/** Saves a page's first program in a new directory, and returns Node's arguments to run it. */
async function saveProgram(
  page: string,
): Promise<{ program: string; cwd: string; args: string[] }> {
  const text = await readFile(new URL(`../../${page}`, import.meta.url), 'utf8')
  const [, program = ''] = /^```ts run\n(.*?)^```$/ms.exec(text) ?? []
  const { directory: cwd, listen } = (await createStoreKit(1)).optionsOf(0)
  await mkdir(cwd)
  await writeFile(
    join(cwd, 'main.mts'),
    program.replaceAll(/(?<= from ')[^']+/g, (name) => import.meta.resolve(name)),
  )
  return { program, cwd, args: ['--conditions=@mycelium/source', 'main.mts', listen] }
}

it('the program of KEYS.md counts, swaps and lists', async () => {
  const { cwd, args } = await saveProgram('KEYS.md')
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd })
  expect(stdout).toMatch(/^allowed\n.*true.*\nlogins\/4f2a ada\n$/)
})

it('the program of ADAPTERS.md uses Keyv and a datastore', async () => {
  const { cwd, args } = await saveProgram('ADAPTERS.md')
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd })
  expect(stdout).toMatch(/^{ name: .*ada.* }\n.*42.*\n$/)
})

it.for([
  ['CLIENTS.md', /^hello\n$/],
  ['MEMBERS.md', /^saved\n$/],
  ['TESTING.md', /pass 1\b/],
] as const)('the program of %s runs, and ends by itself', async ([page, output]) => {
  const { cwd, args } = await saveProgram(page)
  expect((await promisify(execFile)(process.execPath, args, { cwd })).stdout).toMatch(output)
})

it("the README's first program continues its count after each kill", async () => {
  const { program, cwd, args } = await saveProgram('README.md')
  expect(program.trimEnd().split('\n').length).toBeLessThanOrEqual(15)

  const counts: number[] = []
  for (const killedAt of ['first write', 'output', 'never']) {
    const child = spawn(process.execPath, args, { cwd, stdio: ['ignore', 'pipe', 'inherit'] })
    const watcher = watch(cwd, () => killedAt === 'first write' && child.kill('SIGKILL'))
    child.stdout.on('data', (line: Buffer) => {
      counts.push(Number(/\d+/.exec(line.toString())?.[0]))
      if (killedAt === 'output') child.kill('SIGKILL')
    })
    const [code] = (await once(child, 'close')) as [number | null]
    watcher.close()
    if (killedAt === 'never') expect(code).toBe(0)
  }
  expect(counts.length).toBeGreaterThan(1)
  expect(counts).toEqual(counts.map((_, index) => index + 1))
})
