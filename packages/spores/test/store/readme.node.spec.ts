import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { watch } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { createStoreKit } from './store-kit.ts'

it("the README's first program continues its count after each kill", async () => {
  const readme = await readFile(new URL('../../README.md', import.meta.url), 'utf8')
  const [, program = ''] = /^```ts run\n(.*?)^```$/ms.exec(readme) ?? []
  expect(program.trimEnd().split('\n').length).toBeLessThanOrEqual(15)
  const { directory: cwd, listen } = (await createStoreKit(1)).optionsOf(0)
  const index = new URL('../../src/index.ts', import.meta.url).href
  await mkdir(cwd)
  await writeFile(join(cwd, 'main.mts'), program.replace('@mycelium/spores', index))

  const counts: number[] = []
  for (const killedAt of ['first write', 'output', 'never']) {
    const args = ['--conditions=@mycelium/source', 'main.mts', listen]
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
