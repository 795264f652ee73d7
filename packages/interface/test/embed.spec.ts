import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { expect, it } from 'vitest'
import { embed } from '../src/embed.ts'

it('leaves out the comment lines and the final newline of a script', () => {
  expect(embed('./programs/commented.sh', import.meta.url)).toBe('for word; do\n  echo "$#"\ndone')
})

it('runs TypeScript that imports our sources, in a thread without flags', async () => {
  const program = embed('./programs/embedded-main.ts', import.meta.url)
  const worker = new Worker(program, { eval: true, execArgv: [], env: {} })
  expect(await once(worker, 'message')).toEqual([expect.stringMatching(/\/src\/errors\.ts$/)])
})
